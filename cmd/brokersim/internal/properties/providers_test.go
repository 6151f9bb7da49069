package properties

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProviders_Expand(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("secrets", []byte("pw = old\npw = from file"), 0o600))
	require.NoError(t, os.WriteFile("large", make([]byte, maxFileBytes), 0o600))
	const kafka = "org.apache.kafka.common.config.provider."
	configs := map[string]string{
		"config.providers": "env, f,d,vault", "config.providers.env.class": kafka + "EnvVarConfigProvider", "config.providers.vault.class": "com.example.Vault",
		"config.providers.f.class": kafka + "FileConfigProvider", "config.providers.d.class": kafka + "DirectoryConfigProvider",
	}
	p := Providers{Config: func(key string) string { return configs[key] }, Environ: []string{"PW2=no", "PW=${env:PW}=1"}}
	expanded, unlisted, err := p.Expand("${env:PW} ${f:secrets:pw} ${d:.:secrets} ${other:a} ${PW} ${env:")
	require.NoError(t, err)
	require.Equal(t, "${env:PW}=1 from file pw = old\npw = from file ${other:a} ${PW} ${env:", expanded)
	require.Equal(t, "other", unlisted)
	for value, want := range map[string]string{
		"${env:NONE}": "is not set", "${f:secrets:none}": "has no key", "${f:none:pw}": "none", "${f:.:pw}": "not a regular file",
		"${vault:a:b}": "com.example.Vault", strings.Repeat("${d:.:large}", 1000): "more than 2 MiB",
	} {
		_, _, err := p.Expand(value)
		require.ErrorContains(t, err, want)
	}
}
