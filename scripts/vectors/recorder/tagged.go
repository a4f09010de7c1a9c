package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	apiservercel "k8s.io/apiserver/pkg/cel"
)

// tag encodes a CEL value with its type, as ../tagged.py does.
func tag(value ref.Val) result {
	switch value := value.(type) {
	case nil:
		return result{"t": "nil"}
	case types.Null:
		return result{"t": "null"}
	case types.Bool, types.Int, types.Uint, types.String:
		return result{"t": value.Type().TypeName(), "v": value.Value()}
	case types.Bytes:
		return result{"t": "bytes", "v": append([]byte{}, value...)}
	case types.Timestamp:
		return result{"t": "timestamp", "v": value.UTC().Format(time.RFC3339Nano)}
	case types.Duration:
		return result{"t": "duration", "v": value.Nanoseconds()}
	case ref.Type:
		return result{"t": "type", "v": value.TypeName()}
	case *types.Optional:
		if !value.HasValue() {
			return result{"t": "optional", "v": nil}
		}
		return result{"t": "optional", "v": tag(value.GetValue())}
	case traits.Mapper:
		return result{"t": "map", "v": tagEntries(value)}
	case traits.Lister:
		return result{"t": "list", "v": tagElements(value)}
	case apiservercel.Format:
		return result{"t": value.Type().TypeName(), "v": value.Name}
	default:
		return result{"t": value.Type().TypeName(), "v": fmt.Sprint(value.Value())}
	}
}

func tagElements(list traits.Lister) []result {
	elements := []result{}
	for iterator := list.Iterator(); iterator.HasNext() == types.True; {
		elements = append(elements, tag(iterator.Next()))
	}
	return elements
}

// tagEntries encodes the keys and values of a map as pairs, sorted by their JSON.
func tagEntries(mapper traits.Mapper) []json.RawMessage {
	entries := []json.RawMessage{}
	for iterator := mapper.Iterator(); iterator.HasNext() == types.True; {
		key := iterator.Next()
		var value ref.Val
		if key != nil { // A property that the schema does not declare has no key.
			value = mapper.Get(key)
		}
		entries = append(entries, must(json.Marshal([]result{tag(key), tag(value)})))
	}
	slices.SortFunc(entries, func(a, b json.RawMessage) int { return bytes.Compare(a, b) })
	return entries
}
