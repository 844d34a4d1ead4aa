// Package page is the web page of a frontend (docs/page.md). The files in ui/ are served as
// they are; they call three paths:
//
//   - POST /ui/sign-in exchanges a password for a ticket (ticket.go);
//   - GET /ui/events streams the feeds that the open view shows (events.go, feeds.go);
//   - POST /ui/sql runs statements as a connection of the MySQL server. Whatever a button
//     does is such a statement.
//
// The package keeps no sessions, and nothing runs while nobody watches. A ticket travels in
// a header that only the page's own script can add; cookies and Basic authentication, which
// a browser would send on behalf of other sites, count for nothing here.
package page
