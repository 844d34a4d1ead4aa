package txn

import (
	"encoding/hex"
	"fmt"
	"strings"

	"dorisgo/doriserr"
)

// GroupLabelPrefix starts the labels of groups. Clients may not use it, or a replay could take
// their load for its group.
const GroupLabelPrefix = "group_commit_"

// GroupID is the id of a group, which its label has.
func GroupID(label string) (id [16]byte, ok bool) {
	first, second, _ := strings.Cut(strings.TrimPrefix(label, GroupLabelPrefix), "_")
	b, err := hex.DecodeString(first + second)
	if err != nil || len(first) != 16 || len(b) != len(id) || !strings.HasPrefix(label, GroupLabelPrefix) {
		return id, false
	}
	return [16]byte(b), true
}

// GroupLabel is the label of a group.
func GroupLabel(id [16]byte) string {
	return GroupLabelPrefix + hex.EncodeToString(id[:8]) + "_" + hex.EncodeToString(id[8:])
}

// InsertLabel is the label of an INSERT for which the client chose none, made of
// its request's id.
func InsertLabel(request [16]byte) string {
	label := hex.AppendEncode(append(make([]byte, 0, 40), insertLabelPrefix...), request[:8])
	return string(hex.AppendEncode(append(label, '_'), request[8:]))
}

const insertLabelPrefix = "label_"

// StreamLabel is the label of a Stream Load for which the client chose none: its
// request's id as a UUID.
func StreamLabel(id [16]byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// labelMade reports whether a server made the transaction's label. No client
// begins anything under it again.
func (t *Txn) labelMade() bool {
	return t.Group != nil || t.DraftID != 0 || t.Label == InsertLabel(t.RequestID) || t.Label == StreamLabel(t.RequestID)
}

// ChosenLabelBytes is the length of the label if a client has chosen it, and otherwise 0.
func (t *Txn) ChosenLabelBytes() int {
	if t.labelMade() {
		return 0
	}
	return len(t.Label)
}

// LabelRegex is how Doris' errors state the rule of CheckLabel.
const LabelRegex = `^[\-_A-Za-z0-9:]{1,128}$`

const maxLabelLength = 128

// CheckLabel reports a label that no transaction may have.
func CheckLabel(label string) error {
	if len(label) == 0 || len(label) > maxLabelLength {
		return labelFormat(label)
	}
	for i := range len(label) {
		c := label[i]
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9':
		case c == '-', c == '_', c == ':':
		default:
			return labelFormat(label)
		}
	}
	return nil
}

// CheckClientLabel reports a label that a client may not give: badly formed,
// or of a group.
func CheckClientLabel(label string) error {
	if err := CheckLabel(label); err != nil {
		return err
	}
	if strings.HasPrefix(label, GroupLabelPrefix) {
		return doriserr.New(doriserr.LabelFormat,
			"Label [%s] is reserved: labels that start with %s belong to group commit, choose another", label, GroupLabelPrefix)
	}
	return nil
}

func labelFormat(label string) error {
	return doriserr.New(doriserr.LabelFormat, "Label format error. regex: %s, label: %s", LabelRegex, label)
}

// LabelUsed refuses a label that a transaction has which is not aborted.
type LabelUsed struct {
	Label string
	TxnID int64
	State State
}

// Error is Doris' text.
func (e *LabelUsed) Error() string {
	return fmt.Sprintf("Label [%s] has already been used, relate to txn [%d], status [%s].", e.Label, e.TxnID, e.State)
}

// Unwrap gives the error its kind.
func (e *LabelUsed) Unwrap() error { return doriserr.New(doriserr.LabelExists, "%s", e.Error()) }
