/** Finalizes the folder of a killed run, so that it is readable up to its last progress update (progress-file.ts). */
import { appendFileSync, existsSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { TraceReader } from '../../judge/trace-reader.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { readProgress, type PartOfFile, type RunProgressFile } from './progress-file.ts';
import { storedVerdict } from './succession.ts';
import { FileSource, traceFileNames } from './trace-files.ts';
import type { VerdictFile } from './verdict-file.ts';

/**
 * Gives the folder a verdict where it has none yet; undefined where there is no run in it. `place` is its final path.
 */
export function finishKilled(folder: string, place: string): VerdictFile | undefined {
  const pathOf = (name: string): string => join(folder, name);
  const progressPath = pathOf('progress');
  const stored = storedVerdict(folder);
  if (typeof stored === 'object') return stored; // It had ended, but was not yet moved into place.
  if (!existsSync(progressPath)) return undefined;
  let progress: RunProgressFile;
  try {
    progress = readProgress(progressPath);
  } catch (error) {
    if (error instanceof FolderRefused) return undefined; // Of another version, or damaged.
    throw error;
  }
  const parts: [string, PartOfFile][] = [
    ['events', progress.events],
    ['journal.jsonl', progress.journal],
    ['measures.csv', progress.measures],
  ];
  for (const chain of ['trace', 'observations'] as const) {
    const { records, segments } = traceFileNames[chain];
    parts.push([records, progress[chain].records], [segments, progress[chain].segments]);
  }
  // The operating system may have lost writes that it had accepted.
  if (parts.some(([name, { bytes }]) => (statSync(pathOf(name), { throwIfNoEntry: false })?.size ?? -1) < bytes)) {
    return undefined;
  }
  return orRefuse('write', folder, () => {
    for (const [name, { bytes, ending }] of parts) {
      truncateSync(pathOf(name), bytes);
      appendFileSync(pathOf(name), ending);
    }
    const verdict = verdictOfKilled(pathOf, place, progress);
    writeFileSync(pathOf('verdict.json'), `${JSON.stringify(verdict, null, 2)}\n`);
    rmSync(progressPath);
    return verdict;
  });
}

/** The line that runs the scenario of a killed run again. */
export const againFrom = (place: string): string =>
  `npx orrery run ${shellWord(relative('.', join(place, 'scenario.resolved.yaml')))}`;

function verdictOfKilled(
  pathOf: (name: string) => string,
  place: string,
  { orrery, at, inputs, trace, findings }: RunProgressFile,
): VerdictFile {
  const source = new FileSource(pathOf('trace'));
  const { header } = new TraceReader(source, sha256Node);
  source.close();
  const { name } = header.scenario as unknown as { readonly name: string };
  const hash = new TextDecoder().decode(trace.segments.ending).trimEnd().split(' ').at(-1)!;
  const message = 'the process of the run was killed before its end';
  return {
    ...(orrery !== undefined && { orrery }),
    verdict: 'interrupted',
    scenario: name,
    seed: header.seed,
    world: 'sim',
    trace: hash,
    id: '-',
    events: inputs,
    messages: 0,
    virtualSeconds: at / microsPerSecond,
    wallSeconds: 0,
    rounds: null,
    accuracy: null,
    modelHash: null,
    faultHits: {},
    sometimes: {},
    rejected: {},
    findings: [{ class: 'interrupted', property: '', at, node: '', event: inputs, message }, ...findings],
    replay: againFrom(place),
    partial: true,
  };
}
