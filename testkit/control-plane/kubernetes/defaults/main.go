// Prints what the API server does to the fields of the built-in kinds, as JSON. `cargo generate` runs it.
//
// It fills objects with empty structures, lets the API server's own code set the defaults, and looks at what came. A type
// of the output says which fields are set in an empty structure ("defaults"; `{}` stands for a structure with only
// defaults), which fields tell zero from absent ("optional"), which ones are quantities, and the types of its fields.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/install"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	apiregistration "k8s.io/kube-aggregator/pkg/apis/apiregistration/install"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	_ "k8s.io/kubernetes/pkg/controlplane"
)

type object = map[string]any

type Type struct {
	Defaults   object            `json:"defaults,omitempty"`
	Optional   []string          `json:"optional,omitempty"`
	Quantities []string          `json:"quantities,omitempty"`
	Fields     map[string]string `json:"fields,omitempty"`
}

type Table struct {
	Kinds map[string]string `json:"kinds"`
	Types map[string]Type   `json:"types"`
}

var (
	stable    = regexp.MustCompile(`^v\d+$`)
	quantity  = reflect.TypeFor[resource.Quantity]()
	now       = reflect.TypeFor[*meta.Time]()
	marshaler = reflect.TypeFor[json.Marshaler]()
)

// structure returns the structure behind pointers and lists, or nil if there is none with fields of its own.
func structure(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || t.Implements(marshaler) || reflect.PointerTo(t).Implements(marshaler) {
		return nil
	}
	return t
}

// jsonName returns the name of a field in JSON. It is empty for an embedded structure whose fields count as its owner's.
func jsonName(field reflect.StructField) string {
	name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
	return name
}

// fields calls visit for each field with its name in JSON.
func fields(t reflect.Type, visit func(name string, index []int, field reflect.Type)) {
	for _, field := range reflect.VisibleFields(t) {
		isInner := len(field.Index) > 1 && jsonName(t.Field(field.Index[0])) != ""
		if name := jsonName(field); name != "" && name != "-" && !isInner {
			visit(name, field.Index, field.Type)
		}
	}
}

// fill adds an empty structure to each field that can hold one, and to those below it, to this depth.
func fill(value reflect.Value, depth int, above []reflect.Type) {
	fields(value.Type(), func(name string, index []int, t reflect.Type) {
		inner := structure(t)
		if depth == 0 || inner == nil || slices.Contains(above, inner) {
			return
		}
		at := value.FieldByIndex(index)
		switch t.Kind() {
		case reflect.Pointer:
			at.Set(reflect.New(inner))
			at = at.Elem()
		case reflect.Slice:
			at.Set(reflect.MakeSlice(t, 1, 1))
			at = at.Index(0)
			if at.Kind() == reflect.Pointer {
				at.Set(reflect.New(inner))
				at = at.Elem()
			}
		}
		fill(at, depth-1, append(slices.Clone(above), inner))
	})
}

// Probe describes the types of one kind.
type Probe struct {
	kind    reflect.Type
	version schema.GroupVersion
	scheme  *runtime.Scheme
	table   Table
	// The object after defaulting, by the depth to which it was filled.
	found []object
}

// filled returns the object as the API server completes it, if it was filled to this depth.
func (p *Probe) filled(depth int) object {
	for len(p.found) <= depth {
		sample := reflect.New(p.kind)
		fill(sample.Elem(), len(p.found), []reflect.Type{p.kind})
		stored := sample.Interface().(runtime.Object)
		p.scheme.Default(stored)
		// The API server stores another form of the object, and some fields are set on the way back.
		for _, version := range []schema.GroupVersion{{Group: p.version.Group, Version: runtime.APIVersionInternal}, p.version} {
			var err error
			if stored, err = p.scheme.UnsafeConvertToVersion(stored, version); err != nil {
				panic(err)
			}
		}
		text, err := json.Marshal(stored)
		if err != nil {
			panic(err)
		}
		found := object{}
		if err := json.Unmarshal(text, &found); err != nil {
			panic(err)
		}
		p.found = append(p.found, found)
	}
	return p.found[depth]
}

// at finds a structure in an object by the names of its fields. An empty one can be missing.
func at(found any, path []string) object {
	for _, name := range path {
		structure, _ := found.(object)
		found = structure[name]
		if list, ok := found.([]any); ok && len(list) > 0 {
			found = list[0]
		}
	}
	result, _ := found.(object)
	return result
}

// describe adds a type to the table, and returns its name there. Structures can have other defaults in other places.
func (p *Probe) describe(t reflect.Type, path []string, above []reflect.Type) string {
	found := at(p.filled(len(path)), path)
	result := Type{Defaults: object{}, Fields: map[string]string{}}
	fields(t, func(name string, _ []int, field reflect.Type) {
		if len(path) == 0 && slices.Contains([]string{"apiVersion", "kind", "metadata", "status"}, name) {
			return
		}
		inner, place := structure(field), append(slices.Clone(path), name)
		if value := found[name]; value != nil && field != now {
			// A structure that gets the same defaults if it is empty has them in its own type.
			if inner != nil && reflect.DeepEqual(value, any(at(p.filled(len(place)), place))) {
				value = object{}
			}
			result.Defaults[name] = value
		}
		if field.Kind() == reflect.Pointer {
			result.Optional = append(result.Optional, name)
		}
		for field.Kind() == reflect.Pointer || field.Kind() == reflect.Map {
			field = field.Elem()
		}
		if field == quantity {
			result.Quantities = append(result.Quantities, name)
		}
		if inner != nil && !slices.Contains(above, inner) {
			result.Fields[name] = p.describe(inner, place, append(slices.Clone(above), inner))
		}
	})
	name := t.Name()
	for number := 2; ; number++ {
		known, exists := p.table.Types[name]
		if !exists || reflect.DeepEqual(known, result) {
			p.table.Types[name] = result
			return name
		}
		name = fmt.Sprintf("%s%d", t.Name(), number)
	}
}

func main() {
	scheme := legacyscheme.Scheme
	apiextensions.Install(scheme)
	apiregistration.Install(scheme)
	kinds := []schema.GroupVersionKind{}
	table := Table{Kinds: map[string]string{}, Types: map[string]Type{}}
	for kind, t := range scheme.AllKnownTypes() {
		if _, hasMetadata := t.FieldByName("ObjectMeta"); hasMetadata && stable.MatchString(kind.Version) {
			kinds = append(kinds, kind)
		}
	}
	slices.SortFunc(kinds, func(a, b schema.GroupVersionKind) int { return strings.Compare(a.String(), b.String()) })
	for _, kind := range kinds {
		t := scheme.AllKnownTypes()[kind]
		probe := Probe{kind: t, version: kind.GroupVersion(), scheme: scheme, table: table}
		table.Kinds[kind.GroupVersion().String()+" "+kind.Kind] = probe.describe(t, nil, []reflect.Type{t})
	}
	output := json.NewEncoder(os.Stdout)
	output.SetIndent("", " ")
	if err := output.Encode(table); err != nil {
		panic(err)
	}
}
