/** The page for a trace file: the summary, the timeline and the objects of a section, beside one object's history. */

import { useEffect } from "preact/hooks";
import type { Section, TraceSession } from "../api/trace";
import { Select } from "../components/controls";
import { Tabs } from "../components/Tabs";
import { escapeInvisible } from "../lib/escaping";
import { counted } from "../lib/format";
import { linkTo, useRoute } from "../lib/route";
import { Brand } from "../shell/Header";
import { ThemeButton } from "../shell/ThemeButton";
import { HistoryPanel } from "./HistoryPanel";
import { ObjectsTab } from "./ObjectsTab";
import { SummaryTab } from "./SummaryTab";
import { TimelineTab } from "./TimelineTab";

/** URL parameters: `section` (from 0), `tab` with the filters of that tab, and `object` (an ID) with `details`. */
export function TraceView({ session: { file, sections } }: { session: TraceSession }) {
  const route = useRoute();
  const mostRelevant = sections.find(({ failed }) => failed) ?? sections.find(({ facts }) => facts > 0);
  const section = sections[Number(route.params.section)] ?? mostRelevant ?? sections[0]!;
  const index = String(sections.indexOf(section));
  const params = { ...route.params, section: index } as typeof route.params;
  useEffect(() => {
    document.title = escapeInvisible(`${section.title} · ${file} · crdkit`);
  }, [section]);
  return (
    <>
      <header class="header trace-header">
        <Brand />
        <code class="muted grow">{file}</code>
        {sections.length > 1 && <SectionPicker sections={sections} value={index} tab={params.tab} />}
        <ThemeButton />
      </header>
      <main>
        <div key={index} class="split trace">
          <div class="pane">
            <SectionHeading section={section} />
            <Tabs
              selected={params.tab}
              tabs={[
                {
                  id: "summary",
                  label: "Summary",
                  count: section.facts,
                  tone: "warning",
                  content: <SummaryTab params={params} />,
                },
                { id: "timeline", label: "Timeline", content: <TimelineTab params={params} /> },
                { id: "objects", label: "Objects", content: <ObjectsTab params={params} /> },
              ]}
            />
          </div>
          {params.object && <HistoryPanel key={params.object} params={params} />}
        </div>
      </main>
    </>
  );
}

function SectionHeading({ section: { title, start, end, kubeVersion } }: { section: Section }) {
  return (
    <div class="heading">
      <div>
        <h1>{title}</h1>
        <span class="muted">
          {new Date(start * 1000).toLocaleString()} · {(end - start).toFixed(1)}s · Kubernetes {kubeVersion}
        </span>
      </div>
    </div>
  );
}

function SectionPicker({ sections, value, tab }: { sections: Section[]; value: string; tab?: string }) {
  function labelOf(option: string) {
    const { title, facts, failed } = sections[Number(option)]!;
    return `${Number(option) + 1}. ${failed ? "Failed: " : ""}${title}${facts ? ` (${counted(facts, "fact")})` : ""}`;
  }

  return (
    <Select
      label="Section"
      value={value}
      options={Object.keys(sections)}
      labelOf={labelOf}
      onChange={(section) => location.assign(linkTo("trace", { section, tab }))}
    />
  );
}
