/** What the artifact of a run guarantees, for its report. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { hasOwnHash } from '../protocols/personal-data/documents.ts';
import { Artifact, artifactLines, assumptionLines } from '../protocols/private-training/artifact.ts';
import { runFiles } from '../run/folder/place.ts';
import type { PageSection } from './page.ts';

const artifactBytesMax = 1_048_576;

/** Undefined for a run without one. A damaged one does not prevent the report. */
export function artifactIn(folder: string): Artifact | 'damaged' | undefined {
  const file = join(folder, runFiles.artifact);
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    if (found === undefined) return undefined;
    if (!found.isFile() || found.size > artifactBytesMax) return 'damaged';
    const artifact: unknown = JSON.parse(readFileSync(file, 'utf8'));
    return Schema.is(Artifact)(artifact) && hasOwnHash(artifact) ? artifact : 'damaged';
  } catch {
    return 'damaged';
  }
}

export function privacySection(artifact: Artifact | 'damaged'): PageSection {
  const title = 'Privacy';
  if (artifact === 'damaged') return { title, body: html`<p>${runFiles.artifact} is damaged or of a later Orrery.</p>` as VNode };
  const assumed = assumptionLines(artifact.guarantees).map((line) => html`<li>${line.trim()}</li>`);
  const body = html`<div>${artifactLines(artifact).map((line) => html`<p>${line}</p>`)}
    ${assumed.length > 0 && html`<details><summary>What this assumes</summary><ul>${assumed}</ul></details>`}</div>` as VNode;
  return { title, lead: `As ${runFiles.artifact} states it.`, body };
}
