package direct

import (
	"net/http"
	"slices"
	"strings"
	"unicode"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// The reasons for a refusal. They travel between nodes and label a metric, so they never change.
const (
	ReasonLogin       = "login"
	ReasonPrivilege   = "privilege"
	ReasonNotCreated  = "cannot_create"
	ReasonMismatch    = "table_mismatch"
	ReasonNoPartition = "no_partition"
	ReasonQuota       = "quota"
	ReasonUnavailable = "unavailable"
	ReasonTooLarge    = "too_large"
	ReasonBadRequest  = "bad_request"
	ReasonBadRows     = "bad_rows"
	reasonWrongPath   = "wrong_path"
)

var (
	blockedReasons = map[record.Outcome]string{
		record.Denied: ReasonPrivilege, record.NotCreated: ReasonNotCreated, record.Mismatched: ReasonMismatch, record.NoPartition: ReasonNoPartition,
	}
	statusReasons = map[int]string{
		http.StatusUnauthorized: ReasonLogin, http.StatusForbidden: ReasonPrivilege, http.StatusRequestEntityTooLarge: ReasonTooLarge,
		http.StatusBadRequest: ReasonBadRequest, http.StatusUnsupportedMediaType: ReasonBadRequest, http.StatusServiceUnavailable: ReasonUnavailable,
		http.StatusConflict: ReasonBadRequest,
	}
)

// MayQuoteRows reports whether the text of a refusal may have values that the sender has sent.
func MayQuoteRows(reason string) bool {
	return !slices.Contains([]string{ReasonLogin, ReasonPrivilege, ReasonNotCreated, ReasonQuota, ReasonUnavailable, ReasonTooLarge, reasonWrongPath}, reason)
}

func reasonOf(err error) string {
	switch doriserr.KindOf(err) {
	case doriserr.OverQuota:
		return ReasonQuota
	case doriserr.WrongObject:
		return ReasonMismatch
	}
	return statusReasons[statusOf(err)]
}

// outcomesOf returns the tables of a batch that took all their rows, and the refusals. The first refusal is the one that counts.
func outcomesOf(b *record.Batch) (accepted []string, refusals []*bepb.DirectRefusal) {
	var badRows []*bepb.DirectRefusal
	failed := b.Err() != nil
	for _, t := range b.Tables {
		row := worstRow(b, t.Rows)
		switch {
		case row != nil && row.Blocked():
			refusals = append(refusals, newRefusal(t.Name, blockedReasons[row.Outcome], row.Reason))
		case t.Err != nil:
			refusals = append(refusals, newRefusal(t.Name, reasonOf(t.Err), t.Err.Error()))
		case row != nil:
			badRows = append(badRows, newRefusal(t.Name, ReasonBadRows, row.Reason))
		case !failed:
			accepted = append(accepted, t.Name)
		}
	}
	if row := worstRow(b, b.Nameless); row != nil {
		badRows = append(badRows, newRefusal("", ReasonBadRows, row.Reason))
	}
	return accepted, append(refusals, badRows...)
}

// worstRow returns the first of some rows that is blocked, or else the first bad one, or nil. A create of a document that
// exists has lost nothing: that is how shippers avoid duplicates.
func worstRow(b *record.Batch, rows []int32) (worst *record.Row) {
	for _, i := range rows {
		if row := &b.Rows[i]; row.Blocked() {
			return row
		} else if worst == nil && row.Reason != "" && row.Outcome != record.Exists {
			worst = row
		}
	}
	return worst
}

// newRefusal makes a text, which may quote the sender, safe to print on a terminal.
func newRefusal(table, reason, text string) *bepb.DirectRefusal {
	return &bepb.DirectRefusal{Table: table, Reason: reason, Text: strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, peer.Clip(text))}
}
