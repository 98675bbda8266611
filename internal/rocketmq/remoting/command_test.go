package remoting

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
)

func TestCommandRoundTrip(t *testing.T) {
	tests := []struct {
		name string
		c    Command
	}{
		{"empty", Command{}},
		{"request", Command{Code: 10, Language: "GO", Version: 317, Opaque: 7, Fields: map[string]string{"topic": "a%b", "n": "1"}, Body: []byte("x")}},
		{"binary request", Command{Code: 10, Language: "GO", Version: 317, Opaque: 7, Fields: map[string]string{"topic": "a%b", "n": ""}, Body: []byte("x"), Binary: true}},
		{"binary answer", Command{Code: 17, Language: "JAVA", Opaque: -1, Flag: FlagResponse, Remark: "no \"topic\"", Binary: true}},
		{"answer", Command{Code: 17, Opaque: -1, Flag: FlagResponse, Remark: "no \"topic\"", Body: bytes.Repeat([]byte{0}, 1000)}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			frame, err := tt.c.Encode()
			if err != nil {
				t.Fatal(err)
			}
			r := bytes.NewReader(append(frame, frame...))
			for range 2 {
				got, err := ReadCommand(r)
				if err != nil {
					t.Fatal(err)
				}
				if len(got.Body) == 0 {
					got.Body = nil
				}
				if !reflect.DeepEqual(*got, tt.c) {
					t.Errorf("got %+v, want %+v", *got, tt.c)
				}
			}
			if _, err := ReadCommand(r); err != io.EOF { //nolint:errorlint // EOF itself is promised
				t.Errorf("after the last frame: %v, want EOF", err)
			}
		})
	}
}

func TestMalformedFrames(t *testing.T) {
	frame := func(length, word uint32, rest string) []byte {
		b := binary.BigEndian.AppendUint32(nil, length)
		return append(binary.BigEndian.AppendUint32(b, word), rest...)
	}
	tests := []struct {
		name string
		raw  []byte
		want string
	}{
		{"too short", frame(3, 0, ""), "length 3"},
		{"too long", frame(maxFrameSize+1, 0, ""), "length"},
		{"cut off", frame(100, 2, "{}"), "EOF"},
		{"header longer than the frame", frame(6, 3, "{}"), "header length 3 exceeds the remaining 2 bytes"},
		{"another serialisation", frame(6, 2<<headerLengthBits|2, "{}"), "unknown serialization type 2"},
		{"half a binary header", frame(6, 1<<headerLengthBits|2, "{}"), "unexpected end of data"},
		{"a truncated binary field", frame(34, 1<<headerLengthBits|30, strings.Repeat("\x00", 20)+"\x05\x00\x01a\x00\x00\x00\x00\x09b"), "unexpected end of data"},
		{"no JSON", frame(6, 2, "{["), "header"},
		{"a number where a string must be", frame(25, 21, `{"extFields":{"a":1}}`), "header"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := ReadCommand(bytes.NewReader(tt.raw))
			if !errors.Is(err, ErrFrame) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %v with %q", err, ErrFrame, tt.want)
			}
		})
	}
}

// The header is encoded as by the class RocketMQSerializable of RocketMQ 5.3.3.
func TestBinaryHeader(t *testing.T) {
	header := "\x00\x11" + "\x00" + "\x01\xd9" + "\x00\x00\x00\x07" + "\x00\x00\x00\x01" + // code, language, version, opaque, flag
		"\x00\x00\x00\x02no" + "\x00\x00\x00\x0e" + "\x00\x05topic" + "\x00\x00\x00\x03a%b"
	got, err := decode([]byte("\x01\x00\x00" + string(rune(len(header))) + header + "body"))
	want := &Command{Code: 17, Language: "JAVA", Version: 473, Opaque: 7, Flag: FlagResponse, Remark: "no", Fields: map[string]string{"topic": "a%b"}, Body: []byte("body"), Binary: true}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func FuzzReadCommand(f *testing.F) {
	frame, err := (&Command{Code: 10, Fields: map[string]string{"a": "b"}, Body: []byte("body")}).Encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(frame)
	f.Add(frame[:len(frame)-5])
	if frame, err = (&Command{Code: 10, Fields: map[string]string{"a": "b"}, Binary: true}).Encode(); err != nil {
		f.Fatal(err)
	}
	f.Add(frame)
	f.Add([]byte{0, 0, 0, 4, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, raw []byte) {
		c, err := ReadCommand(bytes.NewReader(raw))
		if err != nil {
			return
		}
		again, err := c.Encode()
		if err != nil {
			t.Fatalf("what was read cannot be written: %v", err)
		}
		back, err := ReadCommand(bytes.NewReader(again))
		if err != nil {
			t.Fatalf("what was written cannot be read: %v", err)
		}
		if back.Code != c.Code || back.Opaque != c.Opaque || back.Flag != c.Flag || !bytes.Equal(back.Body, c.Body) || len(back.Fields) != len(c.Fields) {
			t.Errorf("%+v came back as %+v", c, back)
		}
	})
}
