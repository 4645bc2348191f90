package leases

import (
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	kind       = "Lease"
	apiVersion = "coordination.k8s.io/v1"
)

// lease is a Lease as the API encodes it.
type lease struct {
	Kind       string   `json:"kind"`
	APIVersion string   `json:"apiVersion"`
	Metadata   metadata `json:"metadata"`
	Spec       spec     `json:"spec"`
}

type metadata struct {
	Name            string            `json:"name,omitempty"`
	GenerateName    string            `json:"generateName,omitempty"`
	Namespace       string            `json:"namespace,omitempty"`
	ResourceVersion string            `json:"resourceVersion,omitempty"`
	Labels          map[string]string `json:"labels,omitempty"`
	Annotations     map[string]string `json:"annotations,omitempty"`
	OwnerReferences json.RawMessage   `json:"ownerReferences,omitempty"`
	Finalizers      []string          `json:"finalizers,omitempty"`
}

type spec struct {
	HolderIdentity       *string `json:"holderIdentity,omitempty"`
	LeaseDurationSeconds *int32  `json:"leaseDurationSeconds,omitempty"`
	AcquireTime          *string `json:"acquireTime,omitempty"`
	RenewTime            *string `json:"renewTime,omitempty"`
	LeaseTransitions     *int32  `json:"leaseTransitions,omitempty"`
}

// at returns the Lease with the version that etcd gave it.
func (l lease) at(revision int64) lease {
	l.Metadata.ResourceVersion = strconv.FormatInt(revision, 10)
	return l
}

// microTime is the only form of a time that the API server reads.
const microTime = "2006-01-02T15:04:05.000000Z07:00"

// readLease returns the Lease in a request, or a refusal if the API server would not accept it.
func readLease(r *http.Request) (lease, error) {
	l := lease{Kind: kind, APIVersion: apiVersion}
	if media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); media != "" && media != "application/json" {
		return l, lacks(http.StatusUnsupportedMediaType, "UnsupportedMediaType", media+" (it reads application/json)")
	}
	if r.URL.Query().Has("dryRun") {
		return l, lacks(http.StatusBadRequest, "BadRequest", "dryRun")
	}
	if err := json.NewDecoder(r.Body).Decode(&l); err != nil {
		return l, badRequest("%v", err)
	}
	for _, t := range []*string{l.Spec.AcquireTime, l.Spec.RenewTime} {
		if t == nil {
			continue
		}
		if _, err := time.Parse(microTime, *t); err != nil {
			return l, badRequest("%v", err)
		}
	}
	m, name, namespace := &l.Metadata, r.PathValue("name"), r.PathValue("namespace")
	switch {
	case l.Kind != kind && l.Kind != "" || l.APIVersion != apiVersion && l.APIVersion != "":
		return l, badRequest("%s in version %q is no %s in version %q", l.Kind, l.APIVersion, kind, apiVersion)
	case name != "" && m.Name != name:
		return l, badRequest("the name of the object (%s) is not that in the URL (%s)", m.Name, name)
	case m.Namespace != "" && m.Namespace != namespace:
		return l, badRequest("the namespace of the object (%s) is not that in the URL (%s)", m.Namespace, namespace)
	case m.Name == "" && m.GenerateName != "":
		return l, lacks(http.StatusBadRequest, "BadRequest", "generateName")
	}
	l.Kind, l.APIVersion, m.Namespace = kind, apiVersion, namespace
	if problems := l.problems(); len(problems) > 0 {
		return l, invalid(m.Name, problems...)
	}
	return l, nil
}

const dnsLabel = `[a-z0-9]([-a-z0-9]*[a-z0-9])?`

var (
	namespaceForm = regexp.MustCompile(`^` + dnsLabel + `$`)
	subdomainForm = regexp.MustCompile(`^` + dnsLabel + `(\.` + dnsLabel + `)*$`)
	wordForm      = regexp.MustCompile(`^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$`)
)

func isSubdomain(s string) bool { return len(s) <= 253 && subdomainForm.MatchString(s) }

// isKey reports whether a label may have this key.
func isKey(s string) bool {
	if prefix, name, ok := strings.Cut(s, "/"); ok {
		return isSubdomain(prefix) && wordForm.MatchString(name)
	}
	return wordForm.MatchString(s)
}

// problems returns a sentence for each field that breaks a rule of Kubernetes.
func (l lease) problems() (all []string) {
	check := func(ok bool, field string, value any, rule string) {
		if !ok {
			all = append(all, fmt.Sprintf("%s: Invalid value: %#v: must be %s", field, value, rule))
		}
	}
	const word = "at most 63 letters, digits, '-', '_' or '.', with a letter or digit at each end"
	const key = word + ", perhaps after a subdomain and '/'"
	m := l.Metadata
	check(isSubdomain(m.Name), "metadata.name", m.Name, "a lowercase RFC 1123 subdomain")
	check(len(m.Namespace) <= 63 && namespaceForm.MatchString(m.Namespace), "metadata.namespace", m.Namespace, "a lowercase RFC 1123 label")
	for _, k := range slices.Sorted(maps.Keys(m.Labels)) {
		check(isKey(k), "metadata.labels", k, key)
		check(m.Labels[k] == "" || wordForm.MatchString(m.Labels[k]), "metadata.labels", m.Labels[k], word)
	}
	for _, k := range slices.Sorted(maps.Keys(m.Annotations)) {
		check(isKey(strings.ToLower(k)), "metadata.annotations", k, key)
	}
	if n := l.Spec.LeaseDurationSeconds; n != nil {
		check(*n > 0, "spec.leaseDurationSeconds", *n, "greater than 0")
	}
	if n := l.Spec.LeaseTransitions; n != nil {
		check(*n >= 0, "spec.leaseTransitions", *n, "greater than or equal to 0")
	}
	return all
}
