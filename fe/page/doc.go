// Package page is the web page of a frontend (docs/page.md). The files in ui/ are served as
// they are; they call these paths:
//
//   - POST /ui/sign-in exchanges a password for a ticket, and /ui/sign-out makes that void (ticket.go);
//   - GET /ui/events streams the feeds that the open view shows (events.go, feeds.go);
//   - POST /ui/sql runs statements in a session of its own (script.go). Whatever a button
//     does is such a statement, but for the next two;
//   - GET /ui/columns describes a table (columns.go);
//   - POST /ui/preview and /ui/import take a file (upload.go) and do with it what `dorisgo
//     load` does with and without --dry-run, by the same packages (import.go). Each gets the
//     whole file, so that any frontend can answer and none keeps it.
//
// The package keeps no sessions, and nothing runs while nobody watches. A ticket travels in
// a header that only the page's own script can add; cookies and Basic authentication, which
// a browser would send on behalf of other sites, count for nothing here.
package page
