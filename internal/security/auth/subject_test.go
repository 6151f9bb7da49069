package auth

import (
	"crypto/x509"
	"encoding/hex"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// javaNames maps encoded subjects to what X500Principal.getName returns for them in OpenJDK 17.
var javaNames = map[string]string{
	"303d310d300b060355040a0c0441636d65310c300a06035504030c03616e6e311e301c06092a864886f70d010901160f616e6e406578616d706c652e636f6d":   "1.2.840.113549.1.9.1=#160f616e6e406578616d706c652e636f6d,CN=ann,O=Acme",
	"301d310b3009060355040513023432310e300c06035504110c053130313135":                                                                   "2.5.4.17=#0c053130313135,2.5.4.5=#13023432",
	"303e310b3009060355040613024445310a300806035504080c0173310a300806035504070c016c310b300906035504090c027374310a3008060355040b0c0175": "OU=u,STREET=st,L=l,ST=s,C=DE",
	"302a31133011060a0992268993f22c6401191603636f6d31133011060a0992268993f22c6401010c03616e6e":                                         "UID=ann,DC=com",
	"301b310b3009060355040c0c024472310c300a060355042a0c03416e6e":                                                                       "2.5.4.42=#0c03416e6e,2.5.4.12=#0c024472",
	"30173115301306035504030c0c613d6223632c2b3c3e3b225c":                                                                               `CN=a\=b\#c\,\+\<\>\;\"\\`,
	"30123110300e06035504030c0720206120620d20":                                                                                         "CN=\\ \\ a b\\\r\\ ",
	"300d310b300906035504030c022020":                                                                                                   `CN=\ \ `,
	"300f310d300b06035504030c0461000a62":                                                                                               "CN=a\\00\nb",
	"300f310d300b06035504030c045a6fc3ab":                                                                                               "CN=Zoë",
	"300b3109300706035504030c00":                                                                                                       "CN=",
	"300e310c300a060355040314035a6feb":                                                                                                 "CN=Zo\ufffd",
	"300f310d300b060355040314045a6fc3ab":                                                                                               "CN=Zoë",
	"300f310d300b06035504031e04005a006f":                                                                                               `CN=\00Z\00o`,
	"300d310b3009060355040312023132":                                                                                                   "CN=#12023132",
	"301831163008060355040b0c0178300a06035504030c03616e6e":                                                                             "OU=x+CN=ann",
	"30223114300806035504030c01623008060355040b0c0178310a300806035504030c0163":                                                         "CN=c,CN=b+OU=x",
	"3000": "",
}

func TestSubjectOf_AsInJava(t *testing.T) {
	for encoded, want := range javaNames {
		raw, err := hex.DecodeString(encoded)
		require.NoError(t, err)
		got, err := subjectOf(&x509.Certificate{RawSubject: raw})
		if err != nil || got != want {
			t.Errorf("got %q (error: %v), want %q", got, err, want)
		}
	}
}

func FuzzSubjectOf(f *testing.F) {
	for encoded := range javaNames {
		raw, _ := hex.DecodeString(encoded)
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		subject, _ := subjectOf(&x509.Certificate{RawSubject: raw})
		require.True(t, utf8.ValidString(subject))
		require.NotContains(t, subject, "\x00")
	})
}
