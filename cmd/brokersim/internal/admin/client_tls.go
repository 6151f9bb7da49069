package admin

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"regexp"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/properties"
)

// tlsConfig returns the file's settings for TLS.
func (f *clientFile) tlsConfig() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if trusted, key := f.pem("truststore", "ssl.truststore.location", "ssl.truststore.certificates", "ssl.ca.location", "ssl.ca.pem"); key != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(trusted) {
			f.fail(key, "it has no certificate in the PEM format; name the authority's certificate, such as the ca.pem of --tls")
		}
	}
	own, key := f.pem("keystore", "ssl.keystore.location", "ssl.keystore.key", "ssl.keystore.certificate.chain",
		"ssl.key.location", "ssl.key.pem", "ssl.certificate.location", "ssl.certificate.pem")
	if key != "" {
		cert, err := tls.X509KeyPair(own, own)
		if err != nil {
			f.fail(key, "the client needs a certificate and an unencrypted key in the PEM format: %w", err)
		}
		config.Certificates = []tls.Certificate{cert}
	}
	const hostCheck = "ssl.endpoint.identification.algorithm"
	switch algorithm := normalizeKeyword(f.get(hostCheck)); {
	case f.isFalse("enable.ssl.certificate.verification"):
		config.InsecureSkipVerify = true
	case f.find(hostCheck) == "" || algorithm == "https":
	case algorithm == "" || algorithm == "none":
		config.InsecureSkipVerify, config.VerifyConnection = true, verifyChain(config.RootCAs)
	default:
		f.fail(hostCheck, "%.40q is not https; leave the value empty to accept any host name", algorithm)
	}
	return config
}

// verifyChain returns a check of a broker's certificate that accepts any host name.
func verifyChain(roots *x509.CertPool) func(tls.ConnectionState) error {
	return func(s tls.ConnectionState) error {
		opts := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, cert := range s.PeerCertificates[1:] { // crypto/tls rejects a server without a certificate
			opts.Intermediates.AddCert(cert)
		}
		if _, err := s.PeerCertificates[0].Verify(opts); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
}

var pemBoundary = regexp.MustCompile(`-----(BEGIN|END) [A-Z ]+-----`)

// pem returns the PEM text of the "keystore" or the "truststore", and the first of the keys that has a part of it. A key
// that ends in "location" names a file, and any other holds the text.
func (f *clientFile) pem(store string, keys ...string) (all []byte, first string) {
	for _, key := range keys {
		value := f.get(key)
		if value == "" || key == "ssl.ca.location" && value == "probe" { // librdkafka's name for the system's authorities
			continue
		}
		first = cmp.Or(first, key)
		f.get("ssl." + store + ".type")                               // the contents show the type
		text := []byte(pemBoundary.ReplaceAllString(value, "\n$0\n")) // a properties file has joined the lines
		if strings.HasSuffix(key, "location") {
			var err error
			if text, err = properties.ReadText(value); err != nil {
				f.fail(key, "%w", err)
			} else if !pemBoundary.Match(text) {
				f.fail(key, "JKS and PKCS12 are not supported; convert the %s to PEM, and set ssl.%s.type=PEM", store, store)
			}
		}
		all = append(append(all, text...), '\n')
	}
	return all, first
}
