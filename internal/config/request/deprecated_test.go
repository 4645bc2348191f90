package request

import "testing"

func TestReleasedMethodsStillWork(t *testing.T) {
	r, values := Request{Method: "POST", Path: "/carts/$id", Body: "{{item}}"}, map[string]string{"id": "7"}
	built, err := r.Build(t.Context(), "127.0.0.1:1", values)
	if err != nil || built.URL.String() != "http://127.0.0.1:1/carts/7" || r.Unknown(values) != "{{item}}" || r.String() != "POST /carts/$id\n\n{{item}}" {
		t.Errorf("%q gives %v, %v, and lacks %q", r, built, err, r.Unknown(values))
	}
}
