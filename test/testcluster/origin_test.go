package testcluster

import (
	"net/http"

	"dorisgo/internal/origin"
)

// locally serves requests as a node's port serves those of the node's own user, who needs no password.
func locally(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(w, r.WithContext(origin.With(r.Context(), origin.Relayed(r.RemoteAddr))))
	})
}
