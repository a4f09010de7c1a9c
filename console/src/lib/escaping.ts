/** Makes the characters visible with which a client could hide or reorder text on the page. */

import { options } from "preact";

/** Control and format characters, such as the bidirectional overrides, apart from tabs and line feeds. */
const INVISIBLE = /(?![\t\n])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Replaces the invisible characters in a text with escapes, as in YAML. */
export function escapeInvisible(text: string): string {
  return text.replace(INVISIBLE, (character) => {
    const digits = character.codePointAt(0)!.toString(16);
    return digits.length > 4 ? `\\U${digits.padStart(8, "0")}` : `\\u${digits.padStart(4, "0")}`;
  });
}

/** Escapes every text that Preact renders from now on, so that no component can forget to. */
export function escapeAllText() {
  const next = options.vnode;
  options.vnode = (node) => {
    // A text node has its text in place of the properties.
    if (typeof node.props === "string") Object.assign(node, { props: escapeInvisible(node.props) });
    next?.(node);
  };
}
