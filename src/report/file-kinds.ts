/** The content by which each kind of result is recognised. When a format changes, its pattern keeps the old one. */
import type { FileKind } from '../platform/own-files.ts';

export const pageKind: FileKind = {
  name: 'report',
  head: /^<!doctype html>[^]*<style>:root \{ color-scheme: light dark; --ground: /u,
};

export const junitKind: FileKind = { name: 'JUnit file', head: /^<\?xml [^>]*>\s*<testsuites name="orrery hunt"/u };

/** Vega's SVG with the font and a text colour of theme.ts. */
export const chartKind: FileKind = {
  name: 'chart',
  head: /^<svg [^>]*class="marks"[^]*font-family="system-ui, sans-serif"[^>]*fill="#(?:545c66|a4adb8|1b1f24|e6e9ee)"/u,
};

/** A CSV file whose header has these columns next to each other. */
export function tableKind(columns: readonly string[]): FileKind {
  const hasColumns = (text: string): boolean => `,${text.split(/\r?\n/u, 1)[0]},`.includes(`,${columns.join(',')},`);
  return { name: 'table', head: { test: (head) => hasColumns(Buffer.from(head, 'latin1').toString()) } };
}

/** An indented JSON object that begins with the first of these keys, and has the others too. */
export function jsonKind(name: string, first: string, ...others: readonly string[]): FileKind {
  const hasKeys = (text: string): boolean =>
    text.startsWith(`{\n  "${first}": `) && others.every((key) => text.includes(`\n  "${key}": `));
  return { name, head: { test: (head) => hasKeys(head.replaceAll('\r\n', '\n')) } };
}

const exportHeads = {
  perfetto: /^\n[^]P[^]\u00E2[^]*measuresX|^\n[^]P[^]\u00E2[^]*start of life 0/u,
  shiviz: /^\(\?<seconds>\\S\+\) \(\?<host>/u,
  otel: /^\{"resourceSpans":.*"orrery\.scenario"/u,
  jsonl: /^\{"kind":"run","format":/u,
  jepsen: /^\{:index 0, :time \d+, .*(?::node "[^"]*", :(?:call|fault) "|:f :heal, :value nil\})/u,
  csv: /^round,time_s,node,byzantine/u,
  tensorboard: /^[^]{23}brain\.Event:2(?![^]{4}tensor)/u,
};

export const exportKind: FileKind = {
  name: 'export',
  head: { test: (head) => Object.values(exportHeads).some((pattern) => pattern.test(head)) },
};
