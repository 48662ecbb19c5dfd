/** What a run has delivered, for its report. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import type { ResultSummary } from '../authoring/protocols/results/result.ts';
import { runFiles } from '../run/folder/place.ts';
import type { Registry } from '../scenario/registry.ts';
import { listingOf } from './run-words.ts';

const resultBytesMax = 4_194_304;
const damaged: ResultSummary = {
  sentences: [`${runFiles.metrics} is damaged or of a later Orrery.`],
  tables: [],
  warnings: [],
};

/** Undefined for a run without a result. A damaged one does not prevent the report. */
export function readResultWords(folder: string, { protocols }: Registry): ResultSummary | undefined {
  const definitions = [...protocols.values()].map(({ outcome, orderedWork }) => outcome?.result ?? orderedWork);
  return describeFile(join(folder, runFiles.metrics), resultBytesMax, damaged, (document) =>
    definitions.flatMap((definition) => definition?.describe(document) ?? []),
  );
}

/** What the head of the report does not say of the run's model: further figures and notes, and its tables folded. */
export function renderResult({ sentences, tables }: ResultSummary): VNode | undefined {
  const notes = sentences.slice(1).map((sentence) => html`<p>${sentence}</p>`);
  const folded = tables.map(
    (table) =>
      html`<details><summary>By ${table.columns[0]}, from ${runFiles.metrics}</summary>${listingOf(table)}</details>`,
  );
  return notes.length + folded.length === 0 ? undefined : (html`<div class="result">${notes}${folded}</div>` as VNode);
}

/** The description of a file, or undefined if it is missing. A damaged file does not prevent the report. */
export function describeFile<Summary>(
  file: string,
  bytesMax: number,
  ifDamaged: Summary,
  describe: (document: unknown) => readonly Summary[],
): Summary | undefined {
  let document: unknown;
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    if (found === undefined) return undefined;
    if (!found.isFile() || found.size > bytesMax) return ifDamaged;
    document = JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return ifDamaged;
  }
  return describe(document)[0] ?? ifDamaged;
}
