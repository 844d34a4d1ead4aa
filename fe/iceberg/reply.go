package feiceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"dorisgo/doriserr"
)

type object = map[string]any

// encoded is a body that is JSON already, or empty.
type encoded []byte

// reply is an answer. Its body is nil, encoded, or a value for package json.
type reply struct {
	status int
	etag   string
	body   any
}

func ok(body any) reply { return reply{status: http.StatusOK, body: body} }

var noContent = reply{status: http.StatusNoContent}

// exception is a type of error of the specification.
type exception struct {
	status int
	name   string
}

var (
	badRequest    = exception{http.StatusBadRequest, "BadRequestException"}
	notAuthorized = exception{http.StatusUnauthorized, "NotAuthorizedException"}
	forbidden     = exception{http.StatusForbidden, "ForbiddenException"}
	noEndpoint    = exception{http.StatusNotFound, "NotFoundException"}
	noNamespace   = exception{http.StatusNotFound, "NoSuchNamespaceException"}
	noTable       = exception{http.StatusNotFound, "NoSuchTableException"}
	noView        = exception{http.StatusNotFound, "NoSuchViewException"}
	noPlan        = exception{http.StatusNotFound, "NoSuchPlanIdException"}
	noPlanTask    = exception{http.StatusNotFound, "NoSuchPlanTaskException"}
	unsupported   = exception{http.StatusNotAcceptable, "UnsupportedOperationException"}
	internal      = exception{http.StatusInternalServerError, "InternalServerError"}
	slowDown      = exception{http.StatusServiceUnavailable, "SlowDownException"}
	unavailable   = exception{http.StatusServiceUnavailable, "ServiceUnavailableException"}
)

// refusal is an error that has its exception.
type refusal struct {
	exception
	message string
}

// Error implements error.
func (r *refusal) Error() string { return r.message }

func (e exception) because(format string, args ...any) error {
	return &refusal{e, fmt.Sprintf(format, args...)}
}

func exceptionOf(err error) exception {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r.exception
	}
	switch doriserr.KindOf(err) {
	case doriserr.AccessDenied, doriserr.NoPrivilege: // wrong logins are refusals, and handled above
		return forbidden
	case doriserr.UnknownTable, doriserr.WrongObject:
		return noTable
	case doriserr.Unsupported, doriserr.Analysis, doriserr.BadProperty:
		return badRequest
	case doriserr.ExceededLimit:
		return slowDown
	case doriserr.Internal, doriserr.Corrupt:
		return internal
	}
	return unavailable
}

// failure is an error in the specification's model.
func (c *Catalog) failure(r *http.Request, err error) reply {
	e := exceptionOf(err)
	if e == internal {
		c.cfg.Logger.Warn("cannot answer a request to the Iceberg catalog", "path", r.URL.Path, "err", err)
	}
	return reply{status: e.status, body: object{"error": object{"message": err.Error(), "type": e.name, "code": e.status}}}
}

func (c *Catalog) send(w http.ResponseWriter, r reply) {
	body, done := r.body.(encoded)
	if !done && r.body != nil {
		var err error
		if body, err = json.Marshal(r.body); err != nil {
			c.cfg.Logger.Error("cannot encode a reply of the Iceberg catalog", "err", err)
			r = reply{status: internal.status}
		}
	}
	switch {
	case r.status < http.StatusBadRequest:
		c.served.Add(1)
	case r.status < http.StatusInternalServerError:
		c.refused.Add(1)
	default:
		c.failed.Add(1)
	}
	h := w.Header()
	h.Set("Cache-Control", "no-store") // replies have tokens and keys
	if r.etag != "" {
		h["ETag"] = []string{r.etag} // Iceberg's Java client looks for this spelling
	}
	if r.status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Bearer realm="dorisgo"`)
		h.Add("WWW-Authenticate", `Basic realm="dorisgo"`)
	}
	if r.status == http.StatusServiceUnavailable {
		h.Set("Retry-After", "2") // without it, clients do not send a POST again
	}
	if len(body) > 0 {
		h.Set("Content-Type", "application/json")
		h.Set("Content-Length", strconv.Itoa(len(body)))
	}
	w.WriteHeader(r.status)
	_, _ = w.Write(body) // a client that is gone needs no answer
}
