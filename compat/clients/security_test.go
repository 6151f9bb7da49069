package clients

import (
	"context"
	"crypto/tls"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	kafkasasl "github.com/segmentio/kafka-go/sasl"
	kafkaplain "github.com/segmentio/kafka-go/sasl/plain"
	kafkascram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	franzscram "github.com/twmb/franz-go/pkg/sasl/scram"
	"github.com/xdg-go/scram"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/security/auth"
)

// startSecured starts a broker with SASL over mutual TLS, to whose topic only ann may write. The authority is kept in dir.
func startSecured(t *testing.T, dir string) (*brokertest.C, tls.Certificate) {
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic(topic, 1, 1), brokersim.AuthorityDir(dir),
		brokersim.MutualTLS(), brokersim.SASL(), brokersim.User("ann", "secret"), brokersim.ACLs(brokersim.Allow("ann", "write", "topic:"+topic)))
	cert, err := c.Certificate("ann")
	require.NoError(t, err)
	return c, cert
}

func TestSecurity_GoClientsUseEachMechanism(t *testing.T) {
	t.Parallel()
	c, cert := startSecured(t, t.TempDir())
	token := c.Token("ann", time.Hour)

	ann := franzscram.Auth{User: "ann", Pass: "secret"}
	for _, m := range []sasl.Mechanism{
		plain.Auth{User: "ann", Pass: "secret"}.AsMechanism(), ann.AsSha256Mechanism(), ann.AsSha512Mechanism(), oauth.Auth{Token: token}.AsMechanism(),
	} {
		cl, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DialTLSConfig(c.TLSConfig(cert)), kgo.SASL(m))
		require.NoError(t, err)
		require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).FirstErr(), "franz-go, %s", m.Name())
		cl.Close()
	}

	for _, m := range []struct {
		name      sarama.SASLMechanism
		handshake int16
		hash      scram.HashGeneratorFcn
	}{{"PLAIN", 0, nil}, {"PLAIN", 1, nil}, {"SCRAM-SHA-256", 1, scram.SHA256}, {"SCRAM-SHA-512", 1, scram.SHA512}, {"OAUTHBEARER", 1, nil}} {
		cfg := sarama.NewConfig()
		cfg.Producer.Return.Successes, cfg.ApiVersionsRequest = true, m.handshake > 0
		cfg.Net.TLS.Enable, cfg.Net.TLS.Config = true, c.TLSConfig(cert)
		s := &cfg.Net.SASL
		s.Enable, s.Mechanism, s.Version, s.User, s.Password, s.TokenProvider = true, m.name, m.handshake, "ann", "secret", saramaToken(token)
		s.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &saramaSCRAM{hash: m.hash} }
		producer, err := sarama.NewSyncProducer(c.Addrs(), cfg)
		require.NoError(t, err, "sarama, %s", m.name)
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: topic})
		require.NoError(t, err, "sarama, %s", m.name)
		require.NoError(t, producer.Close())
	}

	sha256, err := kafkascram.Mechanism(kafkascram.SHA256, "ann", "secret")
	require.NoError(t, err)
	sha512, err := kafkascram.Mechanism(kafkascram.SHA512, "ann", "secret")
	require.NoError(t, err)
	for _, m := range []kafkasasl.Mechanism{kafkaplain.Mechanism{Username: "ann", Password: "secret"}, sha256, sha512} {
		transport := &kafka.Transport{TLS: c.TLSConfig(cert), SASL: m}
		w := &kafka.Writer{Addr: kafka.TCP(c.Addrs()...), Topic: topic, BatchSize: 1, RequiredAcks: kafka.RequireAll, Transport: transport}
		require.NoError(t, w.WriteMessages(t.Context(), kafka.Message{}), "kafka-go, %s", m.Name())
		require.NoError(t, w.Close())
		transport.CloseIdleConnections()
	}
	c.Must(brokersim.Committed(topic, 0, 12))
}

type saramaToken string

func (s saramaToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(s)}, nil
}

type saramaSCRAM struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (s *saramaSCRAM) Begin(user, password, identity string) error {
	client, err := s.hash.NewClient(user, password, identity)
	if err == nil {
		s.ClientConversation = client.NewConversation()
	}
	return err
}

func TestSecurity_ConfluentKafkaUsesEachMechanism(t *testing.T) {
	t.Parallel()
	if err := exec.CommandContext(t.Context(), "python3", "-c", "import confluent_kafka").Run(); err != nil {
		t.Skipf("confluent-kafka is left out: python3 cannot import it (pip install confluent-kafka): %v", err)
	}
	dir := t.TempDir()
	c, cert := startSecured(t, dir)
	certPEM, keyPEM, err := auth.EncodePEM(cert)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "ann.pem"), append(keyPEM, certPEM...), 0o600))
	tokens := httptest.NewServer(c.TokenHandler(time.Hour))
	defer tokens.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "python3", "security.py", c.Addrs()[0], topic, dir, tokens.URL).CombinedOutput()
	require.NoError(t, err, "%s", out)
	c.Must(brokersim.Committed(topic, 0, 4))
}
