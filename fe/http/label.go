package fehttp

import (
	"net/http"

	"dorisgo/meta/txn"
)

func (s *Server) loadLabel(w http.ResponseWriter, r *http.Request) {
	label := r.URL.Query().Get("label")
	if err := txn.CheckClientLabel(label); err != nil {
		answer(w, http.StatusOK, codeBadRequest, err.Error())
		return
	}
	advice, err := s.o.Frontend.LoadLabel(r.Context(), r.PathValue("db"), r.PathValue("table"), label)
	respond(w, advice, err)
}

func (s *Server) loadedChunks(w http.ResponseWriter, r *http.Request) {
	history, err := s.o.Frontend.LoadedChunks(r.Context(), r.PathValue("db"), r.PathValue("table"), r.URL.Query().Get("prefix"))
	respond(w, history, err)
}
