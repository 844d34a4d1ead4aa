package behttp

import "net/http"

// s3 answers the paths below /dorisgo, whose handler checks the keys itself.
func (s *Server) s3(w http.ResponseWriter, r *http.Request) {
	if s.o.S3 == nil {
		s.notFound(w, r)
		return
	}
	s.o.S3.ServeHTTP(w, r)
}
