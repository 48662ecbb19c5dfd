/** The section of a run's report on its attack, and the reading of merges.json, from which that section is made. */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { describeMerges, mergeTerms, tabulateMerges } from '../analysis/results/merge-words.ts';
import { runFiles } from '../run/folder/place.ts';
import type { RunMerges } from '../scenario/merge-watch.ts';
import type { PageSection } from './page.ts';
import { listingOf } from './run-words.ts';
import { readJsonFile } from './story/story-file.ts';

/** A longer table is folded. */
const openRowsMax = 20;

const Size = Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0));

const Merge = Schema.Struct({
  round: Size,
  node: Schema.String,
  rule: Schema.String,
  merges: Size,
  honestUpdates: Size,
  honestLength: Size,
  spread: Size,
  attackerUpdates: Size,
  attackerLengthMin: Size,
  attackerLengthMax: Size,
  distance: Size,
  cosine: Schema.NullOr(Schema.Finite),
  rows: Schema.optionalKey(Schema.Struct({ claimed: Size, held: Size, honest: Size })),
});

const MergesFile = Schema.Struct({
  format: Schema.Literal(1),
  trace: Schema.String,
  mergedRounds: Size,
  firstFailure: Schema.optionalKey(Schema.String),
  rounds: Schema.Array(Merge),
  refused: Schema.Array(Schema.Struct({ reason: Schema.String, updates: Size })),
  notes: Schema.Array(Schema.String),
  unusedRule: Schema.optionalKey(Schema.String),
});

/** What a run under attack has stored; undefined if it has no such file, and a sentence if its file is unusable. */
export function readMerges(folder: string, trace: string): RunMerges | string | undefined {
  const unusable = `${runFiles.merges} is damaged, of a later format or of another run. Run the scenario again to replace it.`;
  try {
    const stored = Schema.decodeUnknownSync(MergesFile)(readJsonFile(join(folder, runFiles.merges)));
    return stored.trace === trace ? stored : unusable;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? undefined : unusable;
  }
}

/** The sentences on the attack, and a table of all its rounds. */
export function makeMergesSection(merges: RunMerges | string): PageSection {
  const title = 'The attack';
  if (typeof merges === 'string') return { title, body: html`<p>${merges}</p>` as VNode };

  const paragraphs = describeMerges(merges).map((text) => html`<p>${text}</p>`);
  const { length } = merges.rounds;
  if (length === 0) return { title, body: html`<div class="merges">${paragraphs}</div>` as VNode };

  const table = listingOf(tabulateMerges(merges));
  const rounds =
    length > openRowsMax ? html`<details><summary>All ${length} rounds</summary>${table}</details>` : table;
  return {
    title,
    body: html`<div class="merges">${paragraphs}${rounds}<p class="quiet">${mergeTerms}</p></div>` as VNode,
  };
}
