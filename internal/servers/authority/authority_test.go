package authority

import (
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestTheFilesOfClientsGetTheAuthority(t *testing.T) {
	a, team, public := must(New()), must(New()), []*Authority{must(New()), must(New()), must(New())}
	roots := []*x509.Certificate{public[0].root, public[1].root, public[2].root}
	leaf := func(by *Authority, name string) []byte { return encode(must(by.Certify(name)).Certificate[0]) }
	dir := t.TempDir()
	for path, text := range map[string][]byte{
		"lib/certifi/cacert.pem": slices.Concat(public[0].PEM(), public[1].PEM(), public[2].PEM()),
		"java11/cacerts":         must(writeJava(roots)),
		"java21/cacerts":         must(pkcs12.Passwordless.EncodeTrustStore(roots, "")),
		"mock/payments.crt":      leaf(team, "payments"),
		"rootCA.pem":             team.PEM(),
		"saml.pem":               must(New()).PEM(),
		"chain.pem":              slices.Concat(leaf(public[0], "shop"), public[0].PEM()),
		"notes.pem":              []byte("none"),
		"proc/cacert.pem":        team.PEM(),
	} {
		_ = os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o755) // the write fails too
		must(0, os.WriteFile(filepath.Join(dir, path), text, 0o644))
	}
	files, amended := Parse(Read(dir, "proc")), []string{}
	vouches := Vouching(files, func(name string) bool { return name == "payments" })
	for _, f := range files {
		if !f.IsBundle() && !vouches(f) {
			continue
		}
		text := must(a.AddTo(f))
		if amended = append(amended, f.Path); !slices.EqualFunc(parse("", text).certificates, append(f.certificates, a.root), (*x509.Certificate).Equal) && !f.isJava {
			t.Errorf("%s does not have its certificates and then the authority", f.Path)
		}
		if keytool, err := exec.LookPath("keytool"); err == nil && f.isJava {
			must(0, os.WriteFile(filepath.Join(dir, f.Path), text, 0o644))
			if out, err := exec.Command(keytool, "-list", "-keystore", filepath.Join(dir, f.Path), "-storepass", javaPassword).CombinedOutput(); strings.Count(string(out), "trustedCertEntry") != 4 {
				t.Errorf("Java does not find four authorities in %s: %v %s", f.Path, err, out)
			}
		}
	}
	if want := []string{"java11/cacerts", "java21/cacerts", "lib/certifi/cacert.pem", "mock/payments.crt", "rootCA.pem"}; !slices.Equal(amended, want) {
		t.Errorf("got %v, want %v", amended, want)
	}
	if n := len(parse("", a.WithRoots(files)).certificates); n != 4 {
		t.Errorf("the roots have %d certificates, want the three of the bundles and the authority", n)
	}
	if single := Parse(Read(filepath.Join(dir, "saml.pem"))); len(single) != 1 || single[0].Path != "." {
		t.Errorf("a mounted file is found as %v", single)
	}
}
