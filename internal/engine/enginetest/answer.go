package enginetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/schema"
)

// CheckAnswer fails the test if resp, which op answered, is not what route says that it answers. Where route says nothing,
// anything will do.
func CheckAnswer(tb testing.TB, route *engine.Route, op engine.Operation, resp *engine.Response) {
	tb.Helper()
	if err := differs(route, op, resp); err != nil {
		tb.Errorf("%s %s does not answer what its route says (Answers): %v", op, route.Path, err)
	}
}

// differs says how resp is not what route says.
func differs(route *engine.Route, op engine.Operation, resp *engine.Response) error {
	answer, said := route.Answer(op)
	if !said || answer == nil || resp != nil && (resp.Missing || resp.Status != 0) {
		return nil
	}
	if maybe, ok := answer.(engine.Maybe); ok {
		if resp == nil || resp.Data == nil && resp.Raw == nil {
			return nil
		}
		answer = maybe.Data
	}
	_, goesOn := answer.(engine.Accepted)
	if goesOn != (resp != nil && resp.Accepted) {
		return errors.New("its work goes on behind the answer (202), or should")
	}
	switch answer.(type) {
	case engine.Never:
		return errors.New("it succeeds")
	case engine.Nothing, engine.Envelope, engine.Accepted:
		if resp != nil && (resp.Data != nil || resp.Raw != nil) {
			return errors.New("it answers something")
		}
		return nil
	}
	if resp == nil {
		return errors.New("it answers nothing")
	}
	stream, streamed := answer.(engine.Stream)
	bare, isBare := answer.(engine.Bare)
	if (streamed || isBare) != (resp.Raw != nil) {
		return errors.New("its body stands in an envelope, or should")
	}
	switch {
	case streamed && stream != "*/*" && resp.Raw.ContentType != string(stream):
		return fmt.Errorf("its media type is %s", resp.Raw.ContentType)
	case streamed, isBare && resp.Raw.ContentType != "application/json":
		return nil
	case isBare:
		return checkSchema(bare.Data, resp.Raw.Body)
	}
	top, atTop := answer.(engine.TopLevel)
	if atTop != resp.TopLevel {
		return errors.New("its members stand beside data, or should")
	}
	if atTop {
		answer = top.Data
	}
	text, err := json.Marshal(resp.Data)
	if err != nil {
		return err
	}
	return checkSchema(answer, text)
}

// books has a pool of schema books for each response type. Deriving a schema takes longer than serving most requests.
var books sync.Map

// checkSchema returns an error if the JSON text does not match the declared response.
func checkSchema(declared any, text []byte) error {
	if _, ok := declared.(schema.Either); ok { // its schema depends on its value
		book := schema.NewBook()
		return book.Check(book.Of(declared), text)
	}

	entry, _ := books.LoadOrStore(reflect.TypeOf(declared), &sync.Pool{New: func() any { return schema.NewBook() }})
	pool := entry.(*sync.Pool)
	book := pool.Get().(*schema.Book)
	defer pool.Put(book)
	return book.Check(book.Of(declared), text)
}
