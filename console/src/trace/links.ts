/** Links within a trace. */

import { linkWith, type Params } from "../lib/route";

/** Returns the URL of the timeline with only the given filters: `about`, `client`, `status` and the time `at`. */
export function timelineLink(filters: Params): string {
  return linkWith({ tab: "timeline", about: "", client: "", status: "", at: "", page: "", ...filters });
}
