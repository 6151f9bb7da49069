package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Certificates are valid for a century that includes the year 2000, in which virtual time begins. An expired one
// ended before that year.
var (
	notBefore = time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)
	notAfter  = time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC)
	expiredAt = time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC)
)

// An authority is a certificate authority. Its keys and those that it certifies are ECDSA P-256, which is fast to
// generate.
type authority struct{ root tls.Certificate }

// newAuthority returns an authority with a new key.
func newAuthority() (*authority, error) {
	root, err := certify(&x509.Certificate{
		Subject: pkix.Name{CommonName: "brokersim CA"}, NotAfter: notAfter, IsCA: true, KeyUsage: x509.KeyUsageCertSign,
	}, nil)
	return &authority{root}, err
}

// openAuthority returns the authority in dir, in the files ca.pem and ca-key.pem. It creates them if both are missing.
func openAuthority(dir string) (*authority, error) {
	certFile, keyFile := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "ca-key.pem")
	missing := func(file string) bool {
		_, err := os.Stat(file)
		return errors.Is(err, fs.ErrNotExist)
	}
	if !missing(certFile) || !missing(keyFile) {
		root, err := tls.LoadX509KeyPair(certFile, keyFile)
		if err == nil && !root.Leaf.IsCA {
			err = errors.New("the certificate may not sign others")
		}
		if err != nil {
			return nil, fmt.Errorf("ca.pem and ca-key.pem in %s are not a certificate authority; remove both to get a new one: %w", dir, err)
		}
		return &authority{root}, nil
	}
	a, err := newAuthority()
	if err != nil {
		return nil, err
	}
	cert, key, err := EncodePEM(a.root)
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err == nil {
		err = errors.Join(os.WriteFile(keyFile, key, 0o600), os.WriteFile(certFile, cert, 0o644))
	}
	return a, err
}

// issue returns a certificate with the subject CN=name, for a client or for a server on the given hosts.
func (a *authority) issue(name string, hosts []string, expired bool) (tls.Certificate, error) {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotAfter: notAfter, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if expired {
		template.NotAfter = expiredAt
	}
	if len(hosts) > 0 {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return certify(template, &a.root)
}

// certify creates a key and its certificate, which is self-signed if signer is nil.
func certify(template *x509.Certificate, signer *tls.Certificate) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template.NotBefore, template.BasicConstraintsValid = notBefore, true
	if signer == nil {
		signer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, signer.Leaf, key.Public(), signer.PrivateKey)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// EncodePEM returns a certificate and its key (PKCS #8) in the PEM format.
func EncodePEM(c tls.Certificate) (cert, key []byte, err error) {
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		return nil, nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}
