package main

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/brokersim/internal/jaas"
	"github.com/brokersim/brokersim/internal/security/auth"
)

// writeClientFiles fills the directory of --tls. Each user gets NAME.properties for Java's clients and
// NAME.librdkafka.properties, and with --mtls also NAME.pem. Without users, NAME is "client".
func (s *securityFlags) writeClientFiles(c *brokersim.Cluster, tokenURL string) error {
	if s.tlsDir == "" {
		return nil
	}
	dir, err := filepath.Abs(s.tlsDir)
	if err != nil {
		return err
	}
	users := s.users
	if len(users) == 0 {
		users = []string{"client"}
	}
	taken := fileNames{}
	for _, text := range users {
		name, password, _ := strings.Cut(text, ":")
		if name == "" || s.mutualTLS && slices.Contains([]string{"ca", "ca-key"}, strings.ToLower(name)) {
			return fmt.Errorf("a user cannot be named %q here; choose another name", name)
		}
		if err := s.writeFilesOf(c, dir, taken.choose(name), login{name, password, tokenURL}); err != nil {
			return err
		}
	}
	return nil
}

// fileNames holds the names that users' files have without ".properties", in lower case because Windows and macOS ignore case.
type fileNames map[string]bool

// choose returns the name of a user's files without an extension. It appends @2, @3 and so on if the name would replace
// another user's file, or is that of a device on Windows.
func (taken fileNames) choose(user string) string {
	for n := 1; ; n++ {
		name := url.QueryEscape(user)
		if n > 1 {
			name = fmt.Sprintf("%s@%d", strings.ReplaceAll(name, ".", "%2E"), n)
		}
		java, librdkafka := strings.ToLower(name), strings.ToLower(name)+".librdkafka"
		if !taken[java] && !taken[librdkafka] && filepath.IsLocal(name+".properties") {
			taken[java], taken[librdkafka] = true, true
			return name
		}
	}
}

// A login is what a user needs for SASL. The password and the token endpoint may be missing.
type login struct{ name, password, tokenURL string }

func (s *securityFlags) writeFilesOf(c *brokersim.Cluster, dir, file string, user login) error {
	base, authority := dir+string(filepath.Separator)+file, filepath.Join(dir, "ca.pem") // Join would resolve a user named ".."
	var java, librdkafka strings.Builder
	set := func(javaKey, librdkafkaKey, value string) {
		if javaKey != "" {
			fmt.Fprintf(&java, "%s=%s\n", javaKey, escapeProperty(value))
		}
		if librdkafkaKey != "" {
			fmt.Fprintf(&librdkafka, "%s=%s\n", librdkafkaKey, value)
		}
	}
	listener := c.Listeners()[slices.IndexFunc(c.Listeners(), func(name string) bool {
		protocol, _ := c.SecurityProtocol(name)
		return strings.HasSuffix(protocol, "SSL")
	})]
	protocol, mechanisms := c.SecurityProtocol(listener)
	set("bootstrap.servers", "bootstrap.servers", strings.Join(c.AddrsOf(listener), ","))
	set("security.protocol", "security.protocol", protocol)
	set("ssl.truststore.type", "", "PEM")
	set("ssl.truststore.location", "ssl.ca.location", authority)
	if s.mutualTLS {
		if err := writeCertificate(c, user.name, base+".pem"); err != nil {
			return err
		}
		set("ssl.keystore.type", "", "PEM")
		set("ssl.keystore.location", "ssl.certificate.location", base+".pem")
		set("", "ssl.key.location", base+".pem")
	}
	if mechanisms != nil {
		s.setLogin(set, mechanisms, user)
	}
	return errors.Join(os.WriteFile(base+".properties", []byte(java.String()), 0o600),
		os.WriteFile(base+".librdkafka.properties", []byte(librdkafka.String()), 0o600))
}

// setLogin sets the properties for SASL. It prefers a mechanism with a password, which needs no token endpoint.
func (s *securityFlags) setLogin(set func(javaKey, librdkafkaKey, value string), mechanisms []string, user login) {
	const javaPackage = "org.apache.kafka.common.security."
	mechanism := mechanisms[max(0, slices.IndexFunc(mechanisms, func(m string) bool { return m != auth.OAuthBearer }))]
	if user.password == "" && s.unsecuredTokens {
		mechanism = auth.OAuthBearer
	}
	set("sasl.mechanism", "sasl.mechanism", mechanism)
	name, password := jaas.Quote(user.name), jaas.Quote(user.password)
	switch {
	case mechanism == auth.OAuthBearer && user.tokenURL != "" && user.password != "":
		set("sasl.jaas.config", "", javaPackage+"oauthbearer.OAuthBearerLoginModule required clientId="+name+" clientSecret="+password+";")
		set("sasl.login.callback.handler.class", "", javaPackage+"oauthbearer.OAuthBearerLoginCallbackHandler")
		set("sasl.oauthbearer.token.endpoint.url", "sasl.oauthbearer.token.endpoint.url", user.tokenURL)
		set("", "sasl.oauthbearer.method", "oidc")
		set("", "sasl.oauthbearer.client.id", user.name)
		set("", "sasl.oauthbearer.client.secret", user.password)
	case mechanism == auth.OAuthBearer && s.unsecuredTokens:
		set("sasl.jaas.config", "", javaPackage+"oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="+name+";")
		set("", "enable.sasl.oauthbearer.unsecure.jwt", "true")
		set("", "sasl.oauthbearer.config", "principal="+user.name)
	case mechanism != auth.OAuthBearer && user.password != "":
		module := "scram.ScramLoginModule"
		if mechanism == auth.Plain {
			module = "plain.PlainLoginModule"
		}
		set("sasl.jaas.config", "", javaPackage+module+" required username="+name+" password="+password+";")
		set("", "sasl.username", user.name)
		set("", "sasl.password", user.password)
	}
}

// writeCertificate writes a client's key and certificate into one file.
func writeCertificate(c *brokersim.Cluster, name, file string) error {
	issued, err := c.Certificate(name)
	if err != nil {
		return err
	}
	cert, key, err := auth.EncodePEM(issued)
	if err != nil {
		return err
	}
	return os.WriteFile(file, slices.Concat(key, cert), 0o600)
}

// escapeProperty returns a value as java.util.Properties reads it from a file in any encoding.
func escapeProperty(value string) string {
	var text strings.Builder
	for _, unit := range utf16.Encode([]rune(value)) {
		switch {
		case unit == '\\':
			text.WriteString(`\\`)
		case unit < ' ' || unit > '~':
			fmt.Fprintf(&text, `\u%04x`, unit)
		default:
			text.WriteRune(rune(unit))
		}
	}
	return text.String()
}
