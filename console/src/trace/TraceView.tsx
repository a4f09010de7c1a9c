/** The page for a trace file: the summary, the timeline and the objects of a section, beside one object's history. */

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { useTrace, type Section, type TraceSession } from "../api/trace";
import { Select } from "../components/controls";
import { Banner } from "../components/states";
import { Tabs } from "../components/Tabs";
import { escapeInvisible } from "../lib/escaping";
import { formatDateTime, setUtcOffset } from "../lib/format";
import { linkTo, replaceParams, useRoute, type Params } from "../lib/route";
import { Brand } from "../shell/Header";
import { ThemeButton } from "../shell/ThemeButton";
import { HistoryPanel } from "./HistoryPanel";
import { ObjectsTab } from "./ObjectsTab";
import { SummaryTab } from "./SummaryTab";
import { TimelineTab } from "./TimelineTab";

/** URL parameters: `section` (from 0), `tab` with the filters of that tab, and `object` (an ID) with `details`. */
export function TraceView({ session: { file, sections, initial, notice } }: { session: TraceSession }) {
  const route = useRoute();
  const section = sections[Number(route.params.section)] ?? sections[initial]!;
  const index = String(sections.indexOf(section));
  setUtcOffset(section.utcOffset); // The server has written the times in the summary.
  useEffect(() => {
    document.title = escapeInvisible(`${section.title} · ${file} · crdkit`);
  }, [section]);
  return (
    <>
      <header class="header trace-header">
        <Brand />
        <code class="muted grow" title={escapeInvisible(file)}>
          {file}
        </code>
        {sections.length > 1 && <SectionPicker sections={sections} value={index} />}
        <ThemeButton />
      </header>
      {notice && <Banner>{notice}</Banner>}
      <main>
        <SectionView key={index} section={section} params={{ ...route.params, section: index }} />
      </main>
    </>
  );
}

/** Shows a section. If the URL names neither a tab nor an object, it opens the history of the awaited object. */
function SectionView({ section, params }: { section: Section; params: Params }) {
  const summary = useTrace("summary", { section: params.section });
  // In a narrow window, a panel that takes the focus would scroll the failure out of view.
  const opensUnasked = useRef(false);
  useLayoutEffect(() => {
    opensUnasked.current = !!summary.value && !params.tab && !params.object;
    if (opensUnasked.current) {
      replaceParams({ section: params.section, tab: "summary", object: summary.value?.awaited?.id });
    }
  });
  const facts = summary.value?.topics.flatMap(({ facts }) => facts).length;
  return (
    <div class="split trace">
      <div class="pane">
        <SectionHeading section={section} />
        <Tabs
          selected={params.tab}
          tabs={[
            {
              id: "summary",
              label: "Summary",
              count: facts,
              tone: "warning",
              content: <SummaryTab summary={summary} />,
            },
            { id: "timeline", label: "Timeline", content: <TimelineTab section={section} params={params} /> },
            { id: "objects", label: "Objects", content: <ObjectsTab params={params} /> },
          ]}
        />
      </div>
      {params.object && <HistoryPanel key={params.object} params={params} takesFocus={!opensUnasked.current} />}
    </div>
  );
}

function SectionHeading({ section: { title, start, end, kubeVersion, isComplete } }: { section: Section }) {
  return (
    <div class="heading">
      <div>
        <h1 title={escapeInvisible(title)}>{title}</h1>
        <span class="muted">
          {formatDateTime(start).slice(0, -4)} · {!isComplete && "cut off after "}
          {(end - start).toFixed(1)}s · Kubernetes {kubeVersion}
        </span>
      </div>
    </div>
  );
}

function SectionPicker({ sections, value }: { sections: Section[]; value: string }) {
  function labelOf(option: string) {
    const { title, failed, isComplete } = sections[Number(option)]!;
    return `${Number(option) + 1}. ${failed ? "Failed: " : ""}${isComplete ? "" : "Cut off: "}${title}`;
  }

  return (
    <Select
      label="Section"
      value={value}
      options={Object.keys(sections)}
      labelOf={labelOf}
      onChange={(section) => location.assign(linkTo("trace", { section }))}
    />
  );
}
