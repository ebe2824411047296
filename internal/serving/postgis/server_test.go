package postgis

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// server speaks PostgreSQL's protocol on loopback. It has one table, whose statements are answered as a test says. What it
// answers is no proof that PostgreSQL understands a statement; test/system/postgis shows that.
type server struct {
	port int

	mu       sync.Mutex
	answer   func(sql, values string) reply
	refuses  string   // a code with which new sessions are refused
	deaf     bool     // new sessions get no answer
	logins   []string // the users of all sessions that were begun or refused
	hidden   bool     // the table does not exist
	executed []string // statements about the rows of the table
}

// reply is the answer to a statement: rows, and then perhaps an error.
type reply struct {
	rows [][][]byte
	code string
	text string
}

func refuse(code, text string) reply { return reply{code: code, text: text} }

// texts returns a row of values in text format.
func texts(values ...string) [][]byte {
	row := make([][]byte, len(values))
	for i, value := range values {
		row[i] = []byte(value)
	}
	return row
}

func startServer(t *testing.T, answer func(sql, values string) reply) *server {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &server{port: listener.Addr().(*net.TCPAddr).Port, answer: answer}
	var sessions sync.WaitGroup
	sessions.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			sessions.Go(func() {
				defer conn.Close()
				s.serve(conn)
			})
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		wait.Done(t, sessions.Wait)
	})
	return s
}

// open connects a data source with the server.
func (s *server) open(t *testing.T, wait time.Duration) *source {
	t.Helper()
	driver, err := New(Config{Logger: slog.New(slog.DiscardHandler), AcquireTimeout: wait})
	if err != nil {
		t.Fatal(err)
	}
	opened, err := driver.Open(t.Context(), registry.Spec{ConnectionString: fmt.Sprintf("Host=127.0.0.1;Port=%d;Database=gis;Username=honua;SSL Mode=Disable", s.port)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = opened.Close() })
	return opened.(*source)
}

func (s *server) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// count returns how many statements about the table's rows have a text in them.
func (s *server) count(part string) (n int) {
	s.change(func() {
		for _, sql := range s.executed {
			if strings.Contains(sql, part) {
				n++
			}
		}
	})
	return n
}

func (s *server) serve(conn net.Conn) {
	b := pgproto3.NewBackend(conn, conn)
	if !s.greet(b) {
		return
	}
	prepared := map[string]string{}
	var now reply
	failed := false // until the next Sync, nothing is executed
	for {
		message, err := b.Receive()
		if err != nil {
			return
		}
		if _, ends := message.(*pgproto3.Sync); failed && !ends {
			continue
		}
		switch m := message.(type) {
		case *pgproto3.Query:
			b.Send(&pgproto3.EmptyQueryResponse{})
			b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		case *pgproto3.Parse:
			prepared[m.Name] = m.Query
			b.Send(&pgproto3.ParseComplete{})
		case *pgproto3.Bind:
			now = s.reply(prepared[m.PreparedStatement], string(bytes.Join(m.Parameters, []byte(" "))))
			b.Send(&pgproto3.BindComplete{})
		case *pgproto3.Describe:
			if m.ObjectType == 'S' { // the client asks again before it reads rows
				b.Send(&pgproto3.ParameterDescription{})
				b.Send(&pgproto3.NoData{})
				break
			}
			columns := 0
			if len(now.rows) > 0 {
				columns = len(now.rows[0])
			}
			b.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, columns)})
		case *pgproto3.Execute:
			for _, row := range now.rows {
				b.Send(&pgproto3.DataRow{Values: row})
			}
			failed = now.code != ""
			if failed {
				b.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: now.code, Message: now.text})
			} else {
				b.Send(&pgproto3.CommandComplete{CommandTag: []byte("SELECT")})
			}
		case *pgproto3.Close:
			b.Send(&pgproto3.CloseComplete{})
		case *pgproto3.Sync:
			failed = false
			b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		case *pgproto3.Terminate:
			return
		}
		if b.Flush() != nil {
			return
		}
	}
}

// greet begins a session, or refuses it.
func (s *server) greet(b *pgproto3.Backend) bool {
	message, err := b.ReceiveStartupMessage()
	startup, starts := message.(*pgproto3.StartupMessage)
	if err != nil || !starts {
		return false
	}
	var refuses string
	var deaf bool
	s.change(func() {
		s.logins = append(s.logins, startup.Parameters["user"])
		refuses = s.refuses
		deaf = s.deaf
	})
	switch {
	case deaf:
		_, _ = b.Receive() // until the client goes away
		return false
	case refuses != "":
		b.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: refuses})
		_ = b.Flush()
		return false
	}
	b.Send(&pgproto3.AuthenticationOk{})
	b.Send(&pgproto3.ParameterStatus{Name: "client_encoding", Value: "UTF8"})
	b.Send(&pgproto3.ParameterStatus{Name: "standard_conforming_strings", Value: "on"})
	b.Send(&pgproto3.BackendKeyData{SecretKey: make([]byte, 4)})
	b.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	return b.Flush() == nil
}

// reply answers statements about the table public.cities itself, and leaves those about its rows to the test.
func (s *server) reply(sql, values string) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case strings.Contains(sql, "current_setting("):
		return reply{rows: [][][]byte{texts("on")}}
	case sql == selectTable && s.hidden:
		return reply{}
	case sql == selectTable: // a materialized view of unknown size
		return reply{rows: [][][]byte{texts("1", "public", "cities", "t", "m", "-1", "0", "public", "f", "f", "t", "f", "f", "UTF8")}}
	case sql == selectColumns:
		const point = "1107460" // the type modifier of geometry(Point,4326)
		return reply{rows: [][][]byte{
			texts("id", "int4", "N", "pg_catalog.int4", "integer", "t", "-1", "t", "t", "t", "f", "f"),
			texts("geom", "geometry", "U", "public.geometry", "geometry(Point,4326)", "t", point, "f", "f", "t", "t", "f"),
			texts("name", "text", "S", "pg_catalog.text", "text", "f", "-1", "f", "f", "t", "f", "f"),
		}}
	case sql == indexHoldsAll:
		return reply{rows: [][][]byte{texts("f")}}
	case strings.HasPrefix(sql, "SELECT EXISTS"): // the view was never filled
		return refuse("55000", `materialized view "cities" has not been populated`)
	}
	s.executed = append(s.executed, sql)
	if strings.Contains(sql, "set_config(") || !strings.HasPrefix(sql, "SELECT") {
		return reply{}
	}
	return s.answer(sql, values)
}

func cityLayer() *model.Layer {
	return &model.Layer{ID: "cities", Table: "public.cities", GeometryColumn: "geom", GeometryType: "Point", SRID: geo.WGS84,
		Properties: []model.Property{{Name: "name", Type: "string"}}}
}

// city returns a row in binary format.
func city(t *testing.T, id uint32, name string) [][]byte {
	t.Helper()
	point, err := hex.DecodeString("0101000020e6100000cdcccccccccc02400ad7a3703d6a4840") // SRID=4326;POINT(2.35 48.83)
	if err != nil {
		t.Fatal(err)
	}
	return [][]byte{binary.BigEndian.AppendUint32(nil, id), point, []byte(name)}
}

// read returns the ids of a page.
func read(t *testing.T, s *source, q geo.Query) (features []string, err error) {
	t.Helper()
	if q.Limit == 0 {
		q.Limit = 10
	}
	_, err = s.Query(t.Context(), cityLayer(), q, func(feature []byte) error {
		features = append(features, string(feature))
		return nil
	})
	return slices.Clone(features), err
}
