// Package kubernetes describes how to run the API server of Kubernetes.
package kubernetes

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"github.com/lockcheck/lockcheck/internal/client/kubeclient"
	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/etcd" // its store
)

// storeOf is the option of a Kubernetes API server that names its etcd server.
const storeOf = "store"

// kubernetes is the API server of a cluster without nodes. It stores objects such as
// Leases in an etcd server, and lets clients with its token do everything. Where none is
// installed, a built-in server serves Leases only.
func init() {
	servers.Register(servers.Software{
		Name:    "kubernetes",
		Program: "kube-apiserver",
		Places:  kubernetesPlaces(),
		Version: regexp.MustCompile(`Kubernetes v(\S+)`),
		Schemes: []string{"kubernetes"},
		Requires: []servers.Requirement{{
			Name: "kube-apiserver", Disables: "clients that do more than get, create and update Leases in JSON",
			Find: func(ctx context.Context) (servers.Binary, error) {
				path, err := servers.Locate("", "kube-apiserver", kubernetesPlaces()...)
				return servers.Binary{Path: path}, err
			},
			Hint: "put one on PATH (conda-forge has it in kubernetes-server), or set KUBEBUILDER_ASSETS to the folder where setup-envtest has put it",
		}, {
			Name: "client-go", Disables: "the backend kubernetes",
			Find: func(context.Context) (servers.Binary, error) {
				path, err := kubeclient.Find()
				if path == "" && err == nil {
					return servers.Binary{Version: "built with Go on first use"}, nil
				}
				return servers.Binary{Path: path}, err
			},
			Hint: kubeclient.Advice,
		}},
		Needs: servers.ServersIn(storeOf),
		Programs: func(s servers.Site) ([]servers.Program, error) {
			var all []servers.Program
			for i, server := range s.Servers {
				if err := servers.CheckOptions(server, regexp.MustCompile("^"+storeOf+"$")); err != nil {
					return nil, err
				}
				if server.Options[storeOf] == "" {
					return nil, fmt.Errorf("server %s: a Kubernetes API server needs the option %s", server.Name, storeOf)
				}
				store, err := s.Reach(server.Name, server.Options[storeOf])
				if err != nil {
					return nil, err
				}
				port, err := s.Port()
				if err != nil {
					return nil, err
				}
				all = append(all, &kubernetes{bin: s.Bin, dir: s.Dirs[i], port: port, store: store.Address, token: rand.Text()})
			}
			return all, nil
		},
	})
}

// kubernetesPlaces returns where operator developers have the program, and where
// scripts/kube-apiserver puts it.
func kubernetesPlaces() []string {
	const program = "kube-apiserver"
	places := []string{"/usr/local/kubebuilder/bin/" + program}
	if assets := os.Getenv("KUBEBUILDER_ASSETS"); assets != "" {
		places = append([]string{filepath.Join(assets, program)}, places...)
	}
	return append(places, filepath.Join(kubeclient.CacheDir(), program+"-*"))
}

type kubernetes struct {
	bin   servers.Binary
	dir   string
	port  int
	store string // address of its etcd server
	token string // of the only user; no other server accepts it
	data  string // key in etcd under which it stores everything
}

func (k *kubernetes) Prepare(context.Context, bool) error {
	if err := os.Mkdir(k.dir, 0o700); err != nil {
		return err
	}
	k.data = "/" + rand.Text() // a server that lost its data starts empty
	if k.bin.Path == servers.Embedded {
		conf, err := json.Marshal(LeasesConfig{Listen: k.address(), Store: k.store, Prefix: k.data, Token: k.token})
		if err != nil {
			return err
		}
		return os.WriteFile(k.conf(), conf, 0o600)
	}
	if err := os.WriteFile(k.tokens(), []byte(k.token+",lockcheck,lockcheck,system:masters\n"), 0o600); err != nil {
		return err
	}
	// The server does not start without a key to sign the tokens of service accounts.
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return err
	}
	return os.WriteFile(k.key(), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600)
}

// LeasesConfig is the configuration file of the built-in server.
type LeasesConfig struct {
	Listen string // its own address
	Store  string // address of its etcd server
	Prefix string // of all keys in etcd
	Token  string // of the only user
}

func (k *kubernetes) tokens() string { return filepath.Join(k.dir, "tokens.csv") }
func (k *kubernetes) conf() string   { return filepath.Join(k.dir, "leases.json") }
func (k *kubernetes) key() string    { return filepath.Join(k.dir, "service-accounts.pem") }

func (k *kubernetes) Command() (*exec.Cmd, error) {
	if k.bin.Path == servers.Embedded {
		return servers.EmbeddedCommand("kubernetes", k.conf())
	}
	return exec.Command(k.bin.Path,
		"--etcd-servers=http://"+k.store,
		"--etcd-prefix="+k.data,
		"--bind-address=127.0.0.1",
		"--secure-port="+strconv.Itoa(k.port),
		"--cert-dir="+filepath.Join(k.dir, "certificates"),
		"--token-auth-file="+k.tokens(),
		"--authorization-mode=AlwaysAllow",
		"--service-account-issuer=https://lockcheck.invalid",
		"--service-account-key-file="+k.key(),
		"--service-account-signing-key-file="+k.key(),
		"--service-cluster-ip-range=10.0.0.0/24",
		// Without NamespaceLifecycle, objects may be in namespaces that do not exist yet.
		"--disable-admission-plugins=ServiceAccount,NamespaceLifecycle",
	), nil
}

// kubernetesHTTP accepts the certificate that the server has signed itself. It opens a
// connection for each request, so that no answer can come from before a restart.
var kubernetesHTTP = &http.Client{Transport: &http.Transport{
	DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
}}

// Ready asks the server with its token, which no other server accepts.
func (k *kubernetes) Ready(ctx context.Context, _ int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, k.scheme()+"://"+k.address()+"/readyz", nil)
	if err != nil {
		return err
	}
	q.Header.Set("Authorization", "Bearer "+k.token)
	r, err := kubernetesHTTP.Do(q)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	if r.StatusCode == http.StatusOK {
		return nil
	}
	why, err := io.ReadAll(io.LimitReader(r.Body, 4096))
	return errors.Join(fmt.Errorf("%s: %s", r.Status, why), err)
}

func (k *kubernetes) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(k.port)) }
func (k *kubernetes) scheme() string {
	if k.bin.Path == servers.Embedded {
		return "http"
	}
	return "https"
}

func (k *kubernetes) Ended() error   { return nil }
func (k *kubernetes) Listens() []int { return []int{k.port} }

// URL returns the server's address with the token as the password.
func (k *kubernetes) URL() string {
	return (&url.URL{Scheme: k.scheme(), User: url.UserPassword("lockcheck", k.token), Host: k.address()}).String()
}
