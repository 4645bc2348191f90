package leases

import (
	"fmt"
	"log"
	"net/http"
	"strings"
)

// refusal is the answer to a request that has failed. Unless its code is 500, the request
// certainly had no effect.
type refusal struct {
	code    int
	reason  string // by which clients tell refusals apart
	message string
}

func (r refusal) Error() string { return r.message }

// status returns the refusal as the API encodes it.
func (r refusal) status() map[string]any {
	return map[string]any{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": r.code, "reason": r.reason, "message": r.message}
}

// lacks refuses what only the real API server can do. It also writes that to the server's log,
// because a client may retry in silence.
func lacks(code int, reason, what string) refusal {
	message := "lockcheck's built-in server of Leases lacks " + what +
		": put a kube-apiserver on PATH or in KUBEBUILDER_ASSETS, and lockcheck uses that"
	log.Print(message)
	return refusal{code, reason, message}
}

func badRequest(format string, args ...any) refusal {
	return refusal{http.StatusBadRequest, "BadRequest", fmt.Sprintf(format, args...)}
}

func invalid(name string, problems ...string) refusal {
	return about(name, http.StatusUnprocessableEntity, "Invalid", "is invalid: "+strings.Join(problems, "; "))
}

// about returns a refusal whose message says something about a Lease.
func about(name string, code int, reason, predicate string) refusal {
	return refusal{code, reason, fmt.Sprintf("leases.coordination.k8s.io %q %s", name, predicate)}
}
