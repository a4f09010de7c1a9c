/** Everything that the schema says about one field. */

import type { RuleCost } from "../api/tools";
import { RuleCostBar } from "../components/costs";
import { formatValue } from "../lib/format";
import { constraints, typeName, type Field, type SchemaNode } from "./fields";

export function FieldDetails({ field, costs }: { field: Field; costs: RuleCost[] }) {
  return (
    <section class="stack field-details" aria-label="Field details" tabIndex={0}>
      <div class="row">
        <h2 class="mono">{field.path || field.name}</h2>
        <code class="field-type">{typeName(field.schema)}</code>
        {field.required && <span class="required">required</span>}
      </div>
      {!field.schema.description && <p class="muted">No description.</p>}
      <NodeDetails node={field} costs={costs} />
      {field.elements.map((node) => (
        <>
          <h3 class="row">
            {node.crdPath.endsWith(".items") ? "Each item" : "Each value"}
            <code class="field-type">{typeName(node.schema)}</code>
          </h3>
          <NodeDetails node={node} costs={costs} />
        </>
      ))}
    </section>
  );
}

/** Shows the description, constraints and CEL rules of one schema node. */
function NodeDetails({ node: { schema, crdPath }, costs }: { node: SchemaNode; costs: RuleCost[] }) {
  return (
    <>
      {schema.description && <Description source={schema.description} />}
      <Keywords pairs={constraints(schema)} />
      {schema["x-kubernetes-validations"]?.map(({ rule, ...options }, index) => {
        const cost = costs.find(({ path }) => path === `${crdPath}.x-kubernetes-validations[${index}].rule`);
        return (
          <div class="card">
            <pre>{rule}</pre>
            <Keywords pairs={Object.entries(options)} />
            {cost && <RuleCostBar rule={cost} />}
          </div>
        );
      })}
    </>
  );
}

/** Shows a description that came from a Go comment, with its fenced code blocks. */
function Description({ source }: { source: string }) {
  const blocks = source.split(/^ *```\w*$\n?/m);
  return (
    <>{blocks.map((block, index) => (index % 2 ? <pre class="card">{block}</pre> : <Prose source={block.trim()} />))}</>
  );
}

/** Joins wrapped lines, and sets `quoted` words as code. */
function Prose({ source }: { source: string }) {
  const parts = source.replace(/(?<=.{50})\n(?=[a-z("`])/gi, " ").split(/`([^`\n]+)`/);
  return <p class="message">{parts.map((part, index) => (index % 2 ? <code>{part}</code> : part))}</p>;
}

function Keywords({ pairs }: { pairs: [string, unknown][] }) {
  return (
    <dl class="keywords">
      {pairs.map(([keyword, value]) => (
        <>
          <dt>{keyword}</dt>
          <dd>{formatValue(value)}</dd>
        </>
      ))}
    </dl>
  );
}
