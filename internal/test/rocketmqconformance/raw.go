package rocketmqconformance

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// frame is a request or an answer as encoded on the wire. The suite has its own encoder and
// decoder, so that it does not share faults with the server.
type frame struct {
	Code     int               `json:"code"`
	Language string            `json:"language"`
	Version  int               `json:"version"`
	Opaque   int               `json:"opaque"`
	Flag     int               `json:"flag"`
	Remark   string            `json:"remark"`
	Fields   map[string]string `json:"extFields"`
	body     []byte
}

// rawConn is one connection.
type rawConn struct {
	conn          net.Conn
	reader        *bufio.Reader
	lastRequestID int
	unreadFrames  []frame // requests of the server, and answers that arrived while the test waited for another one
}

const waitLimit = eventually.Limit

func dial(t testing.TB, addr string) *rawConn {
	t.Helper()
	conn, err := net.DialTimeout("tcp", addr, waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &rawConn{conn: conn, reader: bufio.NewReader(conn)}
}

// sendRequest sends a request and returns the number that its answer will contain.
func (w *rawConn) sendRequest(t testing.TB, code int, fields map[string]string, body []byte) int {
	t.Helper()
	w.lastRequestID++
	w.writeFrame(t, frame{Code: code, Language: "GO", Version: 317, Opaque: w.lastRequestID, Fields: fields, body: body})
	return w.lastRequestID
}

func (w *rawConn) writeFrame(t testing.TB, f frame) {
	t.Helper()
	header, err := json.Marshal(f)
	if err != nil {
		t.Fatal(err)
	}
	out := binary.BigEndian.AppendUint32(nil, uint32(4+len(header)+len(f.body)))
	out = binary.BigEndian.AppendUint32(out, uint32(len(header)))
	out = append(append(out, header...), f.body...)
	if _, err := w.conn.Write(out); err != nil {
		t.Fatal(err)
	}
}

// call sends a request and waits for its answer.
func (w *rawConn) call(t testing.TB, code int, fields map[string]string, body []byte) frame {
	t.Helper()
	id := w.sendRequest(t, code, fields, body)
	return w.awaitFrame(t, func(f frame) bool { return f.Flag&1 == 1 && f.Opaque == id })
}

// awaitFrame returns the first frame that matches. It checks the frames that have already arrived, and
// then waits for new ones for up to waitLimit.
func (w *rawConn) awaitFrame(t testing.TB, match func(frame) bool) frame {
	t.Helper()
	for i, f := range w.unreadFrames {
		if match(f) {
			w.unreadFrames = append(w.unreadFrames[:i:i], w.unreadFrames[i+1:]...)
			return f
		}
	}
	if err := w.conn.SetReadDeadline(time.Now().Add(waitLimit)); err != nil {
		t.Fatal(err)
	}
	for {
		f, err := w.readFrame()
		if err != nil {
			t.Fatalf("waiting for a frame: %v", err)
		}
		if match(f) {
			return f
		}
		w.unreadFrames = append(w.unreadFrames, f)
	}
}

func (w *rawConn) readFrame() (f frame, err error) {
	var words [8]byte
	if _, err := io.ReadFull(w.reader, words[:]); err != nil {
		return f, err
	}
	length, header := binary.BigEndian.Uint32(words[:]), binary.BigEndian.Uint32(words[4:])
	if header >= 1<<24 || length < 4+header || length > 16<<20 {
		return f, fmt.Errorf("invalid frame: length %d, header length field %#x", length, header)
	}
	raw := make([]byte, length-4)
	if _, err := io.ReadFull(w.reader, raw); err != nil {
		return f, err
	}
	err = json.Unmarshal(raw[:header], &f)
	f.body = raw[header:]
	return f, err
}

// intField returns the value of a numeric field, or -1 if it is missing or invalid.
func (f frame) intField(name string) int64 {
	n, err := strconv.ParseInt(f.Fields[name], 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// queueFields returns request fields that identify a queue. more contains further fields.
func queueFields(topic string, queue int, more ...string) map[string]string {
	fields := map[string]string{"topic": topic, "queueId": strconv.Itoa(queue)}
	for i := 0; i+1 < len(more); i += 2 {
		fields[more[i]] = more[i+1]
	}
	return fields
}

// heartbeatBody returns the body of a heartbeat for a consumer of one topic.
func heartbeatBody(client, group, topic string) []byte {
	return fmt.Appendf(nil, `{"clientID":%q,"producerDataSet":[],"consumerDataSet":[{"groupName":%q,"consumeType":"CONSUME_PASSIVELY",`+
		`"messageModel":"CLUSTERING","consumeFromWhere":"CONSUME_FROM_LAST_OFFSET","unitMode":false,"subscriptionDataSet":[`+
		`{"classFilterMode":false,"topic":%q,"subString":"*","tagsSet":[],"codeSet":[],"subVersion":1,"expressionType":"TAG"}]}]}`,
		client, group, topic)
}
