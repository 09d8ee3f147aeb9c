package template

import (
	"reflect"
	"text/template/parse"
)

// printName is called with the result of every action that prints.
const printName = "__print"

// insertPrint makes action print lists and maps as JSON.
func insertPrint(action *parse.ActionNode) {
	if len(action.Pipe.Decl) > 0 { // an assignment prints nothing
		return
	}

	function := parse.NewIdentifier(printName).SetPos(action.Pos)
	call := &parse.CommandNode{NodeType: parse.NodeCommand, Pos: action.Pos, Args: []parse.Node{function}}
	action.Pipe.Cmds = append(action.Pipe.Cmds, call)
}

// printed returns the JSON of a list or map, and any other value unchanged.
func printed(value any) (any, error) {
	if !isCollection(value) {
		return value, nil
	}
	if err := limit.CheckArguments([]reflect.Value{reflect.ValueOf(value)}); err != nil {
		return nil, err
	}
	return textOf(value), nil
}

// encodeCollections replaces lists and maps with their JSON. Go would print map[a:b], which no application can parse.
func encodeCollections(values []any) []any {
	encoded := make([]any, len(values))
	for i, value := range values {
		encoded[i] = value
		if isCollection(value) {
			encoded[i] = textOf(value)
		}
	}
	return encoded
}

func isCollection(value any) bool {
	kind := reflect.ValueOf(value).Kind()
	return kind == reflect.Map || kind == reflect.Slice
}
