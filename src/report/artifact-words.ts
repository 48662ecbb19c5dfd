/** What the artifact of a run guarantees, for its report. */
import { join } from 'node:path';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import type { ArtifactSummary } from '../authoring/protocols/define.ts';
import { runFiles } from '../run/folder/place.ts';
import type { Registry } from '../scenario/registry.ts';
import type { PageSection } from './page.ts';
import { describeFile } from './result-words.ts';

const artifactBytesMax = 1_048_576;
const damaged: ArtifactSummary = {
  title: 'Artifact',
  lines: [`${runFiles.artifact} is damaged or of a later Orrery.`],
  assumptions: [],
};

/** Undefined for a run without one. A damaged one does not prevent the report. */
export function artifactWordsIn(folder: string, { protocols }: Registry): ArtifactSummary | undefined {
  return describeFile(join(folder, runFiles.artifact), artifactBytesMax, damaged, (document) =>
    [...protocols.values()].flatMap(({ outcome }) => outcome?.artifact?.describe(document) ?? []),
  );
}

export function artifactSection({ title, lines, assumptions }: ArtifactSummary): PageSection {
  const assumed = assumptions.map((line) => html`<li>${line.trim()}</li>`);
  const body = html`<div>${lines.map((line) => html`<p>${line}</p>`)}
    ${assumed.length > 0 && html`<details><summary>What this assumes</summary><ul>${assumed}</ul></details>`}</div>` as VNode;
  return { title, lead: `From ${runFiles.artifact}.`, body };
}
