package kafka

import (
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/brokertest"
	"github.com/brokersim/brokersim/internal/security/auth"
)

func TestSecurity_JavaUsesEachMechanism(t *testing.T) {
	dir := t.TempDir()
	c := brokertest.Start(t, brokersim.Brokers(1), brokersim.Coordinators(1), brokersim.Topic("orders", 1, 1), brokersim.AuthorityDir(dir),
		brokersim.MutualTLS(), brokersim.SASL(), brokersim.User("ann", "secret"), brokersim.ACLs(brokersim.Allow("ann", "write", "topic:orders")))
	cert, err := c.Certificate("ann")
	require.NoError(t, err)
	certPEM, keyPEM, err := auth.EncodePEM(cert)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "ann.pem"), append(keyPEM, certPEM...), 0o600))
	tokens := httptest.NewServer(c.TokenHandler(time.Hour))
	defer tokens.Close()
	out, err := exec.CommandContext(t.Context(), "java", javaArgs(t, "Security.java", c.Addrs()[0], dir, tokens.URL)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	c.Must(brokersim.Committed("orders", 0, 4))
}
