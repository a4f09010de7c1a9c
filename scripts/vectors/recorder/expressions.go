package main

import (
	"maps"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/checker"
	"cel.dev/cel-go/common/types"
	schemacel "k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apimachinery/pkg/util/version"
	apiservercel "k8s.io/apiserver/pkg/cel"
	"k8s.io/apiserver/pkg/cel/environment"
	"k8s.io/apiserver/pkg/cel/library"
	"k8s.io/utils/ptr"
)

var baseEnvironments = loadEnvironments(environment.MustBaseEnvSet)

// loadEnvironments calls MustBaseEnvSet, which in older releases also takes whether costs are strict.
func loadEnvironments(function any) *environment.EnvSet {
	compatibility := environment.DefaultCompatibilityVersion()
	if load, ok := function.(func(*version.Version, bool) *environment.EnvSet); ok {
		return load(compatibility, true)
	}
	return function.(func(*version.Version) *environment.EnvSet)(compatibility)
}

// recordExpression compiles, estimates and evaluates an expression of any type.
func recordExpression(input vector, output result) {
	env, selfType := declare(input)
	ast, issues := env.Compile(input.Expr)
	if issues.Err() != nil {
		output["compileError"] = issues.String()
		return
	}
	output["type"] = cel.FormatCELType(ast.OutputType())
	estimator := &library.CostEstimator{SizeEstimator: schemaSizes{selfType}}
	estimate := must(env.EstimateCost(ast, estimator))
	output["est"] = result{"min": estimate.Min, "max": estimate.Max}
	program, err := env.Program(ast, cel.CostTracking(estimator))
	if err != nil {
		output["programError"] = err.Error()
		return
	}
	maps.Copy(output, evaluate(program, bind(input)))
}

// declare returns the environment of a new expression, and the type of self if the vector has a schema.
func declare(input vector) (*cel.Env, *apiservercel.DeclType) {
	if input.Schema == nil {
		return baseEnvironments.NewExpressionsEnv(), nil
	}
	selfType := model.SchemaDeclType(structural(input.Schema), input.IsRoot).MaybeAssignTypeName("selfType0")
	environments := must(baseEnvironments.Extend(environment.VersionedOptions{
		IntroducedVersion: version.MajorMinor(1, 0),
		EnvOptions:        []cel.EnvOption{cel.Variable("self", selfType.CelType()), cel.Variable("oldSelf", selfType.CelType())},
		DeclTypes:         []*apiservercel.DeclType{selfType},
	}))
	return environments.NewExpressionsEnv(), selfType
}

// bind returns the values of self and oldSelf, where the vector has them.
func bind(input vector) map[string]any {
	variables := map[string]any{}
	if input.Self == nil {
		return variables
	}
	schema := structural(input.Schema)
	if input.IsRoot {
		schema = model.WithTypeAndObjectMeta(schema)
	}
	variables["self"] = schemacel.UnstructuredToVal(decode(input.Self), schema)
	isOptional := ptr.Deref(input.OptionalOldSelf, false)
	if input.OldSelf != nil {
		old := schemacel.UnstructuredToVal(decode(input.OldSelf), schema)
		if isOptional {
			old = types.OptionalOf(old)
		}
		variables["oldSelf"] = old
	} else if isOptional {
		variables["oldSelf"] = types.OptionalNone
	}
	return variables
}

// evaluate returns the value or error of a program, and its cost.
func evaluate(program cel.Program, variables map[string]any) result {
	return stable(func() (result, int64) {
		value, details, err := program.Eval(variables)
		cost := int64(ptr.Deref(details.ActualCost(), 0))
		if err != nil {
			return result{"error": err.Error(), "cost": cost}, cost
		}
		return result{"value": tag(value), "cost": cost}, cost
	})
}

// schemaSizes bounds the size of a value by its schema. Kubernetes does not export the estimator that it uses for rules.
type schemaSizes struct{ self *apiservercel.DeclType }

func (sizes schemaSizes) EstimateSize(node checker.AstNode) *checker.SizeEstimate {
	var declared *apiservercel.DeclType
	if path := node.Path(); len(path) > 0 {
		declared = typeAt(sizes.self, path[1:])
	}
	if declared == nil {
		return nil
	}
	return &checker.SizeEstimate{Max: uint64(declared.MaxElements)}
}

func (schemaSizes) EstimateCallCost(string, string, *checker.AstNode, []checker.AstNode) *checker.CallEstimate {
	return nil
}

func typeAt(parent *apiservercel.DeclType, path []string) *apiservercel.DeclType {
	if parent == nil || len(path) == 0 {
		return parent
	}
	children := map[string]*apiservercel.DeclType{"@keys": parent.KeyType, "@values": parent.ElemType, "@items": parent.ElemType}
	for name, field := range parent.Fields {
		children[name] = field.Type
	}
	return typeAt(children[path[0]], path[1:])
}
