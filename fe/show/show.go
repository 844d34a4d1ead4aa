package show

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/backup"
	"dorisgo/fe/cluster"
	"dorisgo/fe/cooling"
	"dorisgo/fe/history"
	"dorisgo/fe/result"
	"dorisgo/fe/retention"
	"dorisgo/fe/routineload"
	"dorisgo/fe/session"
	"dorisgo/fe/upkeep"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/eval"
)

// Result is what a statement shows. A cell of result.Null is NULL.
type Result struct {
	Columns []string
	Rows    [][]string
	// like is the column that LIKE matches.
	like int
	// totals come last, whatever the statement filters or sorts.
	totals [][]string
}

// Backends is what SHOW asks of backends.
type Backends interface {
	cluster.TrashKeepers
	Reach(ctx context.Context, be *meta.Backend) error
	Groups(ctx context.Context, be *meta.Backend, r *bepb.GroupsRequest) (*bepb.GroupsReply, error)
	StreamLoads(ctx context.Context, be *meta.Backend, q *bepb.StreamLoadsRequest) ([]*bepb.StreamLoadRecord, error)
}

// Server is safe for concurrent use, once its exported fields are set.
type Server struct {
	Catalog   *access.Catalog
	Cluster   *cluster.Facts
	Backends  Backends
	Backups   *backup.Jobs
	Routines  *routineload.Jobs
	Retention *retention.Keeper
	Histories *history.Keeper
	Cooler    *cooling.Cooler
	Limits    func() upkeep.Limits
	// LastID is the highest AUTO_INCREMENT id of a table that may be in use; nil if no ids are given out.
	LastID func(context.Context, *meta.Table) int64
	// Settings lists this frontend's configuration keys with their values.
	Settings interface{ List() [][2]string }

	profiles profiles
}

// request is one statement of a user.
type request struct {
	*Server
	user *access.User
	// leaderless says that this frontend answers in place of a leader that it cannot find.
	leaderless bool
}

// form is one kind of SHOW.
type form struct {
	show func(ctx context.Context, s *request, st *ddl.Show) (*Result, error)
	// catchUp comes before show; nil if that does not read the catalog.
	catchUp func(*access.User, context.Context) error
	// onLeader says that only the leader can answer in full, since backends report to it.
	onLeader bool
}

// How current a form needs the catalog.
var lastKnown, current, linearizable = (*access.User).TryCatchUp, (*access.User).CatchUp, (*access.User).ReadIndex

// forms is every SHOW that we answer.
var forms = map[ddl.ShowKind]form{
	ddl.ShowAllGrants:      {show: showGrants, catchUp: current},
	ddl.ShowAllProperties:  {show: showAllProperties, catchUp: current},
	ddl.ShowAlterColumn:    {show: showAlterColumn, catchUp: current},
	ddl.ShowAlterRollup:    {show: showAlterRollup, catchUp: current},
	ddl.ShowBackends:       {show: showBackends, catchUp: lastKnown, onLeader: true},
	ddl.ShowBackgroundJobs: {show: showBackgroundJobs, catchUp: current, onLeader: true},
	ddl.ShowBackup:         {show: showBackupJobs, catchUp: current, onLeader: true},
	ddl.ShowBuildIndex:     {show: showBuildIndex, catchUp: current},
	ddl.ShowColumns:        {show: showColumns, catchUp: current},
	ddl.ShowCreateDatabase: {show: showCreateDatabase, catchUp: current},
	ddl.ShowCreateRepo:     {show: showCreateRepository, catchUp: current},
	ddl.ShowCreateRoutine:  {show: showCreateRoutineLoad, catchUp: current},
	ddl.ShowCreateTable:    {show: showCreateTable, catchUp: current},
	ddl.ShowCreateView:     {show: showCreateView, catchUp: current},
	ddl.ShowData:           {show: showData, catchUp: current, onLeader: true},
	ddl.ShowDataSkew:       {show: showDataSkew, catchUp: current, onLeader: true},
	ddl.ShowDatabases:      {show: showDatabases, catchUp: current},
	ddl.ShowDynamicTables:  {show: showDynamicTables, catchUp: current, onLeader: true},
	ddl.ShowFrontendConfig: {show: showFrontendConfig},
	ddl.ShowFrontends:      {show: showFrontends},
	ddl.ShowGrants:         {show: showGrants, catchUp: current},
	ddl.ShowIndex:          {show: showIndex, catchUp: current},
	ddl.ShowLastInsert:     {show: showLastInsert},
	ddl.ShowLoad:           {show: showLoad, catchUp: linearizable},
	ddl.ShowLoadWarnings:   {show: showLoadWarnings, catchUp: current},
	ddl.ShowPartitions:     {show: showPartitions, catchUp: lastKnown, onLeader: true},
	ddl.ShowPolicyUsing:    {show: showPolicyUsing, catchUp: current},
	ddl.ShowProc:           {show: showProc, catchUp: lastKnown, onLeader: true},
	ddl.ShowProcesslist:    {show: showProcesslist},
	ddl.ShowProperty:       {show: showProperty, catchUp: current},
	ddl.ShowQueryProfile:   {show: showQueryProfile},
	ddl.ShowRecycleBin:     {show: showRecycleBin, catchUp: current, onLeader: true},
	ddl.ShowReplicaSpread:  {show: showReplicaSpread, catchUp: lastKnown, onLeader: true},
	ddl.ShowReplicaStatus:  {show: showReplicaStatus, catchUp: lastKnown, onLeader: true},
	ddl.ShowRepositories:   {show: showRepositories, catchUp: current},
	ddl.ShowResources:      {show: showResources, catchUp: current},
	ddl.ShowRestore:        {show: showBackupJobs, catchUp: current, onLeader: true},
	ddl.ShowRoles:          {show: showRoles, catchUp: current},
	ddl.ShowRoutineLoad:    {show: showRoutineLoads, catchUp: current, onLeader: true},
	ddl.ShowRoutineTasks:   {show: showRoutineTasks, catchUp: current, onLeader: true},
	ddl.ShowSnapshot:       {show: showSnapshots, catchUp: current},
	ddl.ShowStatus:         {show: showStatus},
	ddl.ShowStoragePolicy:  {show: showStoragePolicies, catchUp: current},
	ddl.ShowStreamLoad:     {show: showStreamLoad, catchUp: linearizable},
	ddl.ShowTableStatus:    {show: showTableStatus, catchUp: current, onLeader: true},
	ddl.ShowTables:         {show: showTables, catchUp: current},
	ddl.ShowTablet:         {show: showTablet, catchUp: current},
	ddl.ShowTablets:        {show: showTablets, catchUp: lastKnown, onLeader: true},
	ddl.ShowTransaction:    {show: showTransaction, catchUp: linearizable},
	ddl.ShowTrash:          {show: showTrash, catchUp: lastKnown},
	ddl.ShowVariables:      {show: showVariables},
	ddl.ShowView:           {show: showView, catchUp: current},
	ddl.ShowViews:          {show: showTables, catchUp: current},
	ddl.ShowWarningCount:   {show: countWarnings},
	ddl.ShowWarnings:       {show: showWarnings},

	// Clients ask for the empty ones, and expect no error.
	ddl.ShowErrors:          empty("Level", "Code", "Message"),
	ddl.ShowErrorCount:      fixed([]string{"@@session.error_count"}, []string{"0"}),
	ddl.ShowEngines:         fixed([]string{"Engine", "Support", "Comment", "Transactions", "XA", "Savepoints"}, []string{"OLAP", "YES", "Default storage engine", "NO", "NO", "NO"}, []string{"InnoDB", "YES", "Another name for OLAP", "YES", "NO", "YES"}),
	ddl.ShowCollation:       fixed([]string{"Collation", "Charset", "Id", "Default", "Compiled", "Sortlen"}, []string{session.Collation, session.Charset, "309", "Yes", "Yes", "1"}, []string{"utf8_general_ci", "utf8", "33", "", "Yes", "1"}),
	ddl.ShowCharset:         fixed([]string{"Charset", "Description", "Default collation", "Maxlen"}, []string{session.Charset, "UTF-8 Unicode", session.Collation, "4"}, []string{"utf8", "UTF-8 Unicode", "utf8_general_ci", "3"}),
	ddl.ShowPrivileges:      fixed([]string{"Privilege", "Context", "Comment"}, priv.List()...),
	ddl.ShowPlugins:         empty("Name", "Status", "Type", "Library", "License"),
	ddl.ShowTriggers:        empty("Trigger", "Event", "Table", "Statement", "Timing", "Created", "sql_mode", "Definer", "character_set_client", "collation_connection", "Database Collation"),
	ddl.ShowEvents:          empty("Db", "Name", "Definer", "Time zone", "Type", "Execute at", "Interval value", "Interval field", "Starts", "Ends", "Status", "Originator", "character_set_client", "collation_connection", "Database Collation"),
	ddl.ShowProcedureStatus: empty("Db", "Name", "Type", "Definer", "Modified", "Created", "Security_type", "Comment", "character_set_client", "collation_connection", "Database Collation"),
	ddl.ShowFunctionStatus:  empty("Db", "Name", "Type", "Definer", "Modified", "Created", "Security_type", "Comment", "character_set_client", "collation_connection", "Database Collation"),
	ddl.ShowOpenTables:      empty("Database", "Table", "In_use", "Name_locked"),
	ddl.ShowCatalogs:        fixed([]string{"CatalogId", "CatalogName", "Type", "IsCurrent", "CreateTime", "LastUpdateTime", "Comment"}, []string{"0", "internal", "internal", "yes", "UNRECORDED", "", "Doris internal catalog"}),
}

func empty(columns ...string) form { return fixed(columns) }

func fixed(columns []string, rows ...[]string) form {
	return form{show: func(context.Context, *request, *ddl.Show) (*Result, error) {
		return &Result{Columns: columns, Rows: slices.Clone(rows)}, nil
	}}
}

// withoutLeader is the warning of an answer from the catalog alone.
const withoutLeader = "the cluster has no leader: what backends report to it is missing"

// Run checks a user's SHOW and answers it. If the leader knows more, that gets the statement's
// text, sql. If sql is empty the statement runs here, as a forwarded one must.
func (s *Server) Run(ctx context.Context, user *access.User, st *ddl.Show, sql string) (*Result, error) {
	f, req := forms[st.Kind], &request{Server: s, user: user}
	if f.catchUp != nil {
		if err := f.catchUp(user, ctx); err != nil {
			return nil, err
		}
	}
	if err := user.CheckStatement(st); err != nil {
		return nil, err
	}
	if f.show == nil {
		return nil, doriserr.New(doriserr.Unsupported, "SHOW %s is not supported yet", st.Kind)
	}
	if f.onLeader && sql != "" && s.Cluster.Follows() {
		if r, err := req.askLeader(ctx, sql); !doriserr.Is(err, doriserr.NotLeader) {
			return r, err
		}
		user.Warn(withoutLeader)
		req.leaderless = true
	}
	r, err := f.show(ctx, req, st)
	if err != nil {
		return nil, err
	}
	return r, r.narrow(st)
}

func (s *request) askLeader(ctx context.Context, sql string) (*Result, error) {
	if s.Cluster.Leaderless() { // a status has several statements, and each would wait in vain
		return nil, cluster.ErrNoLeader
	}
	reply, err := s.Cluster.AskLeader(ctx, s.user, sql, cluster.ShowTimeout)
	r := &Result{Columns: reply.GetColumns()}
	for _, row := range reply.GetRows() {
		r.Rows = append(r.Rows, row.Cells)
	}
	return r, err
}

// narrow applies LIKE, WHERE, ORDER BY and LIMIT.
func (r *Result) narrow(st *ddl.Show) error {
	if st.Like != nil {
		r.Rows = slices.DeleteFunc(r.Rows, func(row []string) bool { return !eval.Like(*st.Like, row[r.like]) })
	}
	if st.Where != nil {
		for _, c := range st.Where.Columns(nil) {
			if r.column(c) < 0 {
				return doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'where clause'", c)
			}
		}
		r.Rows = slices.DeleteFunc(r.Rows, func(row []string) bool {
			return !st.Where.Match(func(c string) (string, bool) {
				i := r.column(c)
				return row[i], row[i] != result.Null
			})
		})
	}
	for _, o := range slices.Backward(st.OrderBy) {
		i := r.column(o.Column)
		if i < 0 {
			return doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'order clause'", o.Column)
		}
		slices.SortStableFunc(r.Rows, func(a, b []string) int {
			c := compareCells(a[i], b[i])
			if o.Desc {
				return -c
			}
			return c
		})
	}
	if st.Offset > 0 {
		r.Rows = r.Rows[min(int(st.Offset), len(r.Rows)):]
	}
	if st.Limit >= 0 {
		r.Rows = r.Rows[:min(int(st.Limit), len(r.Rows))]
	}
	r.Rows = append(r.Rows, r.totals...)
	return nil
}

// compareCells orders cells as numbers if both are whole ones or sizes, else as texts.
func compareCells(a, b string) int {
	if x, y := bytesOf(a), bytesOf(b); x >= 0 && y >= 0 {
		return cmp.Compare(x, y)
	}
	x, errX := strconv.ParseInt(a, 10, 64)
	y, errY := strconv.ParseInt(b, 10, 64)
	if errX == nil && errY == nil {
		return cmp.Compare(x, y)
	}
	return cmp.Compare(a, b)
}

func (r *Result) column(name string) int {
	return slices.IndexFunc(r.Columns, func(c string) bool { return strings.EqualFold(c, name) })
}

func yesNo(b bool) string {
	if b {
		return "Yes"
	}
	return "No"
}

// wallText is a wall clock in Unix milliseconds as SHOW prints it.
func wallText(ms int64) string {
	if ms == 0 {
		return result.Null
	}
	return time.UnixMilli(ms).Format(time.DateTime)
}

// localTime is wallText in the session's time zone.
func (s *request) localTime(ms int64) string {
	if ms == 0 {
		return result.Null
	}
	return time.UnixMilli(ms).In(s.user.Vars.Location()).Format(time.DateTime)
}

// localMillis is a wall clock in the session's time zone, with its milliseconds.
func (s *request) localMillis(ms int64) string {
	return time.UnixMilli(ms).In(s.user.Vars.Location()).Format(time.DateTime + ".000")
}

func itoa[T int | int32 | int64](n T) string { return strconv.FormatInt(int64(n), 10) }

// Lines is a result of one column.
func Lines(column string, lines []string) *Result {
	r := &Result{Columns: []string{column}}
	for _, line := range lines {
		r.Rows = append(r.Rows, []string{line})
	}
	return r
}
