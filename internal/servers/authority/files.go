package authority

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// File is a file with certificates, in the format PEM or as a key store of Java's.
type File struct {
	Path string // from the root of the search; "." if that is the file itself

	text         []byte
	certificates []*x509.Certificate
	isJava       bool
}

var usualName = regexp.MustCompile(`(?i)\.(?:pem|ce?rt|cer)$|ca-?(?:cert|bundle)`)

// Read returns the files in a folder that may have certificates, or the file at that path. It follows no link below
// the root, and leaves out what it cannot read and the folders with some paths.
func Read(root string, without ...string) map[string][]byte {
	const longest = 4 << 20
	texts := map[string][]byte{}
	read := func(path string) {
		name := filepath.Join(root, path)
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() <= longest {
			texts[path], _ = os.ReadFile(name) // an empty text has no certificates
		}
	}
	read(".")
	_ = fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error { // the function returns no error
		switch {
		case err != nil:
		case entry.IsDir() && slices.Contains(without, path):
			return fs.SkipDir
		case entry.Type().IsRegular() && usualName.MatchString(entry.Name()):
			read(path)
		}
		return nil
	})
	return texts
}

// Parse returns those results of Read that have certificates, sorted by their paths.
func Parse(texts map[string][]byte) (all []File) {
	for _, path := range slices.Sorted(maps.Keys(texts)) {
		if f := parse(path, texts[path]); f.certificates != nil {
			all = append(all, f)
		}
	}
	return all
}

func parse(path string, text []byte) File {
	f := File{Path: path, text: text, certificates: readJava(text)}
	if f.isJava = f.certificates != nil; f.isJava {
		return f
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			f.certificates = append(f.certificates, c)
		}
	}
	return f
}

// IsBundle reports whether the file lists several authorities, as those of systems and libraries do. The chain of a server has only one.
func (f File) IsBundle() bool {
	const fewest = 3
	isSigned := func(c *x509.Certificate) bool { return !bytes.Equal(c.RawIssuer, c.RawSubject) }
	return len(slices.DeleteFunc(slices.Clone(f.certificates), isSigned)) >= fewest
}

// Vouching returns a function that reports whether a client may use a file to recognise a host. Such a file has
// a certificate of that host, or the issuer of one that is in the given files.
func Vouching(files []File, isHost func(name string) bool) func(File) bool {
	var ofHosts []*x509.Certificate
	for _, f := range files {
		for _, c := range f.certificates {
			if isHost(c.Subject.CommonName) || slices.ContainsFunc(c.DNSNames, isHost) {
				ofHosts = append(ofHosts, c)
			}
		}
	}
	return func(f File) bool {
		return slices.ContainsFunc(f.certificates, func(c *x509.Certificate) bool {
			return slices.ContainsFunc(ofHosts, func(own *x509.Certificate) bool { return own.Equal(c) || bytes.Equal(own.RawIssuer, c.RawSubject) })
		})
	}
}

// AddTo returns the text of a file with the authority as its last certificate.
func (a *Authority) AddTo(f File) ([]byte, error) {
	if f.isJava {
		return writeJava(append(slices.Clone(f.certificates), a.root))
	}
	return slices.Concat(f.text, []byte("\n"), a.PEM()), nil
}

// WithRoots returns the authority and the certificates of the bundles among some files, each once, in the format PEM.
func (a *Authority) WithRoots(files []File) (text []byte) {
	seen := map[string]bool{}
	for _, f := range slices.DeleteFunc(slices.Clone(files), func(f File) bool { return !f.IsBundle() }) {
		for _, c := range f.certificates {
			if !seen[string(c.Raw)] {
				seen[string(c.Raw)], text = true, append(text, encode(c.Raw)...)
			}
		}
	}
	return append(text, a.PEM()...)
}
