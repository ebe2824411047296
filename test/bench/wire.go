package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httputil"
	"strconv"
	"strings"
)

// errAnswer means that a request was not answered with status 200.
var errAnswer = errors.New("not a good answer")

// wire is a minimal HTTP client on one connection. A complete client would take most of the time of two cores, which
// the server needs.
type wire struct {
	connection net.Conn
	reader     *bufio.Reader
	headers    string
}

// dialWire connects to host:port, or to token@host:port.
func dialWire(ctx context.Context, host string) (*wire, error) {
	headers := "Host: " + host
	if token, address, found := strings.Cut(host, "@"); found {
		host = address
		headers = "Host: " + address + "\r\nAuthorization: Bearer " + token
	}
	connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}
	return &wire{connection: connection, reader: bufio.NewReaderSize(connection, 64<<10), headers: headers}, nil
}

func (w *wire) close() { _ = w.connection.Close() }

// get requests a path, and reads the answer to its end.
func (w *wire) get(path string) error {
	if _, err := io.WriteString(w.connection, "GET "+path+" HTTP/1.1\r\n"+w.headers+"\r\n\r\n"); err != nil {
		return err
	}
	status, err := w.line()
	if err != nil {
		return err
	}
	if !strings.HasPrefix(status, "HTTP/1.1 200 ") {
		return fmt.Errorf("%w: %s: %s", errAnswer, path, status)
	}
	length, err := w.header()
	if err != nil {
		return err
	}
	if length >= 0 {
		_, err = w.reader.Discard(length)
		return err
	}
	if _, err := io.Copy(io.Discard, httputil.NewChunkedReader(w.reader)); err != nil {
		return err
	}
	_, err = w.line() // the end of the trailer
	return err
}

// header reads the header. It returns the length of the body, or -1 if the body is sent in chunks.
func (w *wire) header() (int, error) {
	length := 0
	for {
		line, err := w.line()
		if err != nil || line == "" {
			return length, err
		}
		name, value, _ := strings.Cut(line, ": ")
		switch name {
		case "Content-Length":
			length, err = strconv.Atoi(value)
			if err != nil {
				return 0, fmt.Errorf("%w: %s", errAnswer, line)
			}
		case "Transfer-Encoding":
			length = -1
		}
	}
}

func (w *wire) line() (string, error) {
	line, err := w.reader.ReadSlice('\n')
	return strings.TrimRight(string(line), "\r\n"), err
}
