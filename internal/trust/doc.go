// Package trust has what nodes and their clients trust each other by: certificates
// for TLS, and the tokens of the cluster. Both may live in files, which can change
// while the process runs.
//
// Start with Authority.Server, for the ports of clients, and Certs.Peer, for
// connections between nodes.
//
// # Invariants
//
//   - Files count from the next use after their change; a change that cannot be used
//     leaves what was there before and is logged once (TestFilesChange,
//     TestABadChangeIsIgnored).
//   - No secret is part of an error or a log line (TestNoSecretIsLogged).
package trust
