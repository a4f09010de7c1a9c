package main

import (
	"context"
	"maps"
	"slices"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	v1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	schemacel "k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
)

// recordRule compiles one rule at the root of a schema, and validates self as if it were an object's spec.
func recordRule(input vector, output result) {
	schema := structural(input.Schema)
	schema.XValidations = v1.ValidationRules{input.ValidationRule}
	selfType := model.SchemaDeclType(schema, input.IsRoot)
	loader := schemacel.NewExpressionsEnvLoader()
	compiled := must(schemacel.Compile(schema, selfType, celconfig.PerCallLimit, baseEnvironments, loader))[0]
	if compiled.Error != nil {
		output["compileError"] = compiled.Error.Detail
		return
	}
	output["maxCost"] = compiled.MaxCost
	output["maxCardinality"] = compiled.MaxCardinality
	output["usesOldSelf"] = compiled.UsesOldSelf
	if compiled.MessageExpressionError != nil {
		output["messageExpressionError"] = compiled.MessageExpressionError.Detail
	}
	if compiled.MessageExpression != nil {
		output["messageExpressionMaxCost"] = compiled.MessageExpressionMaxCost
	}
	if compiled.NormalizedRuleFieldPath != "" {
		output["fieldPath"] = compiled.NormalizedRuleFieldPath
	}
	if input.Self == nil {
		return
	}
	if compiled.Program != nil {
		maps.Copy(output, evaluate(compiled.Program, bind(input)))
		if value, ok := output["value"].(result); ok && value["t"] == "bool" {
			output["value"] = value["v"]
		}
	}
	maps.Copy(output, validate(input, schema, field.NewPath("spec")))
}

// recordTree validates a CRD that has the vector's schema, and then self as one of its custom resources.
func recordTree(input vector, output result) {
	errors := validation.ValidateCustomResourceDefinition(context.Background(), newCRD(input.Schema))
	output["crdErrors"] = serialize(errors)
	if len(errors) == 0 && input.Self != nil {
		input.IsRoot = true
		maps.Copy(output, validate(input, structural(input.Schema), nil))
	}
}

func validate(input vector, schema *structuralschema.Structural, path *field.Path) result {
	validator := schemacel.NewValidator(schema, input.IsRoot, celconfig.PerCallLimit)
	value := decode(input.Self)
	old := decode(input.OldSelf)
	return stable(func() (result, int64) {
		errors, remaining := validator.Validate(context.Background(), path, schema, value, old, input.Budget)
		return result{"validate": result{"errors": serialize(errors), "remaining": remaining}}, input.Budget - remaining
	})
}

// serialize returns errors sorted by their text, since Kubernetes finds some of them in the order of a map.
func serialize(errors field.ErrorList) []result {
	slices.SortFunc(errors, func(a, b *field.Error) int { return strings.Compare(a.Error(), b.Error()) })
	serialized := []result{}
	for _, err := range errors {
		serialized = append(serialized, result{"error": err.Error(), "field": err.Field, "type": err.Type})
	}
	return serialized
}

func newCRD(schema *v1.JSONSchemaProps) *apiextensions.CustomResourceDefinition {
	crd := &v1.CustomResourceDefinition{Spec: v1.CustomResourceDefinitionSpec{
		Group: "example.com",
		Scope: v1.NamespaceScoped,
		Names: v1.CustomResourceDefinitionNames{Plural: "widgets", Kind: "Widget"},
		Versions: []v1.CustomResourceDefinitionVersion{
			{Name: "v1", Served: true, Storage: true, Schema: &v1.CustomResourceValidation{OpenAPIV3Schema: schema}},
		},
	}}
	crd.Name = "widgets.example.com"
	v1.SetObjectDefaults_CustomResourceDefinition(crd)
	internal := &apiextensions.CustomResourceDefinition{}
	check(v1.Convert_v1_CustomResourceDefinition_To_apiextensions_CustomResourceDefinition(crd, internal, nil))
	return internal
}

func structural(schema *v1.JSONSchemaProps) *structuralschema.Structural {
	internal := &apiextensions.JSONSchemaProps{}
	check(v1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(schema, internal, nil))
	return must(structuralschema.NewStructural(internal))
}
