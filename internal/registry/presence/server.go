package presence

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	// maxConnections leaves the process enough file descriptors for its calls.
	maxConnections = 2048
	// tokenLength keeps the metadata short. The token is no secret; it only tells processes apart.
	tokenLength = 12
	ioTimeout   = 2 * time.Second
)

// Provider is the state of the registrations of one naming client. Its functions are called concurrently.
type Provider struct {
	// WantsCalls reports whether the registry should list all its instances.
	WantsCalls func() bool
	// HasLostRegistry reports whether a missing connection explains why the registry does not list them.
	HasLostRegistry func() bool
}

// Server answers the callers of one process. Its methods may be called concurrently.
type Server struct {
	listener net.Listener
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	running  sync.WaitGroup
	slots    chan struct{} // one element for each connection

	providers sync.Map // *addedProvider, by token
}

type addedProvider struct {
	Provider
	ctx context.Context // ends when the provider is removed
}

// Serve answers on a TCP listener until [Server.Close].
func Serve(l net.Listener) *Server {
	s := &Server{listener: l, slots: make(chan struct{}, maxConnections)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.running.Go(s.acceptLoop)
	return s
}

// Add returns the value of [MetadataKey] for the instances of a provider. After remove, its callers learn at once that
// it has left.
func (s *Server) Add(p Provider) (metadata string, remove func()) {
	token := rand.Text()[:tokenLength]
	ctx, cancel := context.WithCancel(s.ctx)
	s.providers.Store(token, &addedProvider{p, ctx})
	return formatMetadata(s.listener.Addr().(*net.TCPAddr).Port, token), func() {
		s.providers.Delete(token)
		cancel()
	}
}

// Close closes the listener and all connections, and waits for their goroutines.
func (s *Server) Close() {
	s.cancel()
	_ = s.listener.Close() // fails only if it is closed
	s.running.Wait()
}

func (s *Server) acceptLoop() {
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || !pause.For(s.ctx, time.Second) { // the process may lack file descriptors
				return
			}
			continue
		}
		select {
		case s.slots <- struct{}{}:
			s.running.Go(func() {
				s.answer(conn)
				<-s.slots
			})
		default:
			_ = conn.Close()
		}
	}
}

// answer serves one caller, and closes its connection.
func (s *Server) answer(conn net.Conn) {
	closeConn := func() { _ = conn.Close() }
	defer closeConn()
	defer context.AfterFunc(s.ctx, closeConn)()
	p := s.readRequest(conn)
	if p == nil || !p.WantsCalls() {
		return
	}
	defer context.AfterFunc(p.ctx, closeConn)()
	isOpen := send(conn, greeting)
	for isOpen && p.HasLostRegistry() && p.WantsCalls() {
		isOpen = send(conn, string(heartbeat)) && pause.For(p.ctx, heartbeatInterval)
	}
}

// readRequest returns the provider that a caller asks for, or nil.
func (s *Server) readRequest(conn net.Conn) *addedProvider {
	const maxLength = len(requestPrefix) + maxTokenLength + 1
	_ = conn.SetReadDeadline(time.Now().Add(ioTimeout)) // the read fails too
	line, err := bufio.NewReaderSize(conn, maxLength).ReadSlice('\n')
	if err != nil {
		return nil
	}
	token, isRequest := strings.CutPrefix(strings.TrimSuffix(string(line), "\n"), requestPrefix)
	if p, isKnown := s.providers.Load(token); isRequest && isKnown {
		return p.(*addedProvider)
	}
	return nil
}

func send(conn net.Conn, text string) bool {
	_ = conn.SetWriteDeadline(time.Now().Add(ioTimeout)) // the write fails too
	_, err := io.WriteString(conn, text)
	return err == nil
}
