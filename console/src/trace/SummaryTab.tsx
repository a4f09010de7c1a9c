/** The failure of a test, and all facts of its section's summary. */

import { Fragment } from "preact";
import type { Fact, Summary } from "../api/trace";
import { ShowMore } from "../components/controls";
import { PanelLink } from "../components/Panel";
import { Await, EmptyState } from "../components/states";
import type { Async } from "../lib/hooks";
import { timelineLink } from "./links";

export function SummaryTab({ summary }: { summary: Async<Summary> }) {
  return (
    <Await state={summary}>
      {({ failure, topics, omissions }) => (
        <div class="stack" tabIndex={0}>
          {failure && (
            <>
              <h2>Failure</h2>
              <pre class="failure tone-error">{failure}</pre>
            </>
          )}
          {!topics.length && (
            <EmptyState icon="note" title="No facts">
              The summary of this section is empty. The timeline has its requests and changes.
            </EmptyState>
          )}
          {topics.map(({ heading, facts }) => (
            <Fragment key={heading}>
              <h2>{heading}</h2>
              <ShowMore items={facts}>{(fact) => <FactCard fact={fact} />}</ShowMore>
            </Fragment>
          ))}
          {omissions.length > 0 && <p class="muted">Left out: {omissions.join("; ")}.</p>}
        </div>
      )}
    </Await>
  );
}

function FactCard({ fact: { text, details, object, filters } }: { fact: Fact }) {
  return (
    <article class="card fact">
      <p class="message">{text}</p>
      {details.length > 0 && <pre>{details.join("\n")}</pre>}
      <div class="row">
        {object && <PanelLink params={{ object: object.id }}>History of {object.title}</PanelLink>}
        <a href={timelineLink(filters)}>Show in the timeline</a>
      </div>
    </article>
  );
}
