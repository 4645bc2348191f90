package owner

import "testing"

func TestAValueNamesItsClient(t *testing.T) {
	for _, client := range []string{"A", "10.0.0.1:80", "eu:"} {
		if first, second := New(client), New(client); Client(first) != client || first == second {
			t.Errorf("%q has the values %q and %q, of %q", client, first, second, Client(first))
		}
	}
}
