/** All facts of a section's summary. */

import { Fragment } from "preact";
import { useTrace, type Fact } from "../api/trace";
import { ShowMore } from "../components/controls";
import { Await, EmptyState } from "../components/states";
import { linkWith, type Params } from "../lib/route";
import { timelineLink } from "./links";

export function SummaryTab({ params: { section } }: { params: Params }) {
  return (
    <Await state={useTrace("summary", { section })}>
      {({ topics, omissions }) => (
        <div class="stack" tabIndex={0}>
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
        {object && <a href={linkWith({ object: object.id })}>History of {object.title}</a>}
        <a href={timelineLink(filters ?? { about: object?.id })}>Show in the timeline</a>
      </div>
    </article>
  );
}
