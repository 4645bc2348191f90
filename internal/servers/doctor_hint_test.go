package servers

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheHintNamesWhatForbidsNamespaces(t *testing.T) {
	for _, c := range []struct{ apparmor, clone, most, want string }{
		{"1", "1", "63000", "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"},
		{"", "0", "63000", "sysctl -w kernel.unprivileged_userns_clone=1"},
		{"", "", "0", "sysctl -w user.max_user_namespaces=10000"},
		{"1", "0", "63000", "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0 kernel.unprivileged_userns_clone=1"},
		{"0", "1", "63000", "SYS_ADMIN and NET_ADMIN"},
	} {
		sysctl := fstest.MapFS{}
		for name, value := range map[string]string{
			"kernel/apparmor_restrict_unprivileged_userns": c.apparmor, "kernel/unprivileged_userns_clone": c.clone, "user/max_user_namespaces": c.most,
		} {
			if value != "" {
				sysctl[name] = &fstest.MapFile{Data: []byte(value + "\n")}
			}
		}
		if got := namespacesHint(sysctl); !strings.HasSuffix(got, c.want) {
			t.Errorf("%+v: the hint is %q", c, got)
		}
	}
}
