package live

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestControlAPI_EnforcesTheViewersAccessRules(t *testing.T) {
	s := serve(t, nil)
	s.Admit(nil, func(string, io.Writer) error { return nil })
	post := func(name, value string) int {
		status, _ := request(t, s, "POST", "door/do", "heal", func(r *http.Request) {
			r.Header.Set(programHeader, "1")
			r.Header.Set("Brokersim-Token", s.token)
			r.Header.Set(name, value)
		})
		return status
	}
	require.Equal(t, http.StatusOK, post("Accept", "*/*"))
	for name, value := range map[string]string{
		programHeader: "", "Brokersim-Token": "x", "Origin": "http://127.0.0.1:1", "Sec-Fetch-Site": "cross-site",
	} {
		require.Equal(t, http.StatusForbidden, post(name, value), name)
	}
	status, _ := request(t, s, "GET", "door", "", nil)
	require.Equal(t, http.StatusForbidden, status)
}
