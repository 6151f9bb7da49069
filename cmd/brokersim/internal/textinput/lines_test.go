package textinput

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"unicode/utf16"

	"github.com/stretchr/testify/require"
)

// readAll returns the lines as "number:text". A line that is too long is "number:too long".
func readAll(r *Reader) (lines []string, _ error) {
	for {
		line, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return lines, nil
		case errors.Is(err, ErrTooLong):
			line = []byte("too long")
		case err != nil:
			return lines, err
		}
		lines = append(lines, fmt.Sprintf("%d:%s", r.Number(), line))
	}
}

// inEveryEncoding returns the text in each encoding, with and without a byte order mark.
func inEveryEncoding(text string) (all []string) {
	for _, text := range []string{text, "\ufeff" + text} {
		all = append(all, text)
		for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
			narrow, _ := binary.Append(nil, order, utf16.Encode([]rune(text)))
			wide, _ := binary.Append(nil, order, []rune(text))
			all = append(all, string(narrow), string(wide))
		}
	}
	return all
}

func TestReader_SameLinesInEveryEncodingAndLineEnding(t *testing.T) {
	for _, ending := range []string{"\n", "\r\n", "\r\r\n", "\r"} {
		for _, last := range []string{"", ending} {
			// The code unit of Ċ contains the byte of LF.
			for _, input := range inEveryEncoding("Zoë " + ending + ending + "Ċ🍕\ufffd" + last) {
				for _, source := range []io.Reader{strings.NewReader(input), iotest.OneByteReader(strings.NewReader(input))} {
					lines, err := readAll(NewReader(source, 100, MayBeData))
					require.NoError(t, err, "%q", input)
					require.Equal(t, []string{"1:Zoë ", "3:Ċ🍕\ufffd"}, lines, "%q", input)
				}
			}
		}
	}
}

func TestDecode_SameTextInEveryEncodingAndLineEnding(t *testing.T) {
	for _, input := range inEveryEncoding("Zoë\r\r\nĊ\r\r🍕\r\n\ufeffa\n\nb\r") {
		text, err := Decode([]byte(input))
		require.NoError(t, err, "%q", input)
		require.Equal(t, "Zoë\nĊ\n\n🍕\na\n\nb\n", text, "%q", input)
	}
}

// A Reader cannot use package textlines, because it must not wait for the byte after a CR.
func FuzzReader_SplitsCommandsAsDecodeDoes(f *testing.F) {
	f.Add("a\r\r\nb\r\rc\r\n\ufeffd\n\ne\r")
	f.Fuzz(func(t *testing.T, input string) {
		text, err := Decode([]byte(input))
		if err != nil {
			return
		}
		r := NewReader(strings.NewReader(input), 2*len(input), EndsLine)
		for want := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' }) {
			line, err := r.Next()
			require.NoError(t, err)
			require.Equal(t, want, string(line))
		}
		_, err = r.Next()
		require.ErrorIs(t, err, io.EOF)
	})
}

func TestReader_Records(t *testing.T) {
	for input, want := range map[string][]string{
		"":                                  nil,
		"\ufeff":                            nil,
		"10%\r100%\ndone\rnow":              {"1:10%\r100%", "2:done\rnow"},
		"\ufeffa\n\ufeffb\n":                {"1:a", "2:b"},
		"\xff\x00\n\x00\x00\x01\n":          {"1:\xff\x00", "2:\x00\x00\x01"},
		"k\x00v\n":                          {"1:k\x00v"},
		"1\x00\n\x00":                       {"1:1"},
		"0123456789\n0123456789a\nb":        {"1:0123456789", "2:too long", "3:b"},
		strings.Repeat("x", 10_000) + "\nb": {"1:too long", "2:b"},
	} {
		lines, err := readAll(NewReader(strings.NewReader(input), 10, MayBeData))
		require.NoError(t, err, "%.40q", input)
		require.Equal(t, want, lines, "%.40q", input)
	}
}

func TestReader_InputWithCRMayBeLongerThanTheLimit(t *testing.T) {
	lines, err := readAll(NewReader(strings.NewReader(strings.Repeat("abc\r", 2000)), 10, MayBeData))
	require.NoError(t, err)
	require.Len(t, lines, 2000)
	require.Equal(t, "2000:abc", lines[1999])
}

func TestReader_RejectsDamagedUTF16(t *testing.T) {
	for _, damage := range []string{"c", "\x3d\xd8", "\x3d\xd8c\x00", "\x00\xdc\n\x00"} {
		lines, err := readAll(NewReader(strings.NewReader("\xff\xfea\x00\n\x00b\x00"+damage), 10, MayBeData))
		require.ErrorIs(t, err, ErrEncoding, "%q", damage)
		require.ErrorContains(t, err, "UTF-16")
		require.Equal(t, []string{"1:a"}, lines)
	}
}

// If Next waited for more than the line, the bubble would deadlock.
func TestReader_DoesNotWaitBeyondTheLine(t *testing.T) {
	inputs := append(inEveryEncoding("help\r"), inEveryEncoding("help\n")...)
	for _, input := range append(inputs, "?\n") {
		synctest.Test(t, func(t *testing.T) {
			source, sink := io.Pipe()
			go io.WriteString(sink, input)
			line, err := NewReader(source, 100, EndsLine).Next()
			require.NoError(t, err)
			require.Contains(t, []string{"help", "?"}, string(line))
		})
	}
}

func FuzzReader_SameLinesHoweverTheInputArrives(f *testing.F) {
	for _, input := range inEveryEncoding("a\r\n🍕\rb") {
		f.Add(input)
	}
	f.Fuzz(func(t *testing.T, input string) {
		limit := 2*len(input) + 1
		whole, err := readAll(NewReader(strings.NewReader(input), limit, MayBeData))
		bytewise, bytewiseErr := readAll(NewReader(iotest.OneByteReader(strings.NewReader(input)), limit, MayBeData))
		require.Equal(t, whole, bytewise)
		require.Equal(t, err, bytewiseErr)
	})
}
