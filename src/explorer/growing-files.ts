/** A simulated run that is still being written: it states at intervals how far its files can be read. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { microsPerSecond } from '../kernel/time.ts';
import { sha256Node } from '../platform/sha256.ts';
import { openUnfinished } from '../run/folder/open-unfinished.ts';
import { runFiles } from '../run/folder/place.ts';
import type { StoredScenario } from '../run/stored-scenario.ts';
import type { OpenedRun } from './opened-run.ts';
import { ShownRun, type RunCast, type RunStatus } from './shown-run.ts';

/** A run in progress, simulated or live. */
export interface GrowingRun {
  /** The run up to now. */
  now(): OpenedRun | Promise<OpenedRun>;
  close(): void;
}

/** The values that are the same for all unfinished runs. */
export const unended = { verdict: null, messages: null, replay: '', trace: '-' } as const;

export class GrowingFiles implements GrowingRun {
  readonly #folder: string;
  readonly #cast: RunCast<StoredScenario>;
  #shown: { readonly run: OpenedRun; readonly stamp: string } | undefined;

  constructor(folder: string, cast: RunCast<StoredScenario>) {
    this.#folder = folder;
    this.#cast = cast;
  }

  now(): OpenedRun {
    const file = statSync(join(this.#folder, runFiles.progress), { throwIfNoEntry: false });
    const stamp = `${file?.ino} ${file?.mtimeMs}`;
    // Without that file the run is over, and its final folder is about to replace this one.
    if (this.#shown !== undefined && (file === undefined || this.#shown.stamp === stamp)) return this.#shown.run;
    const { progress, scenario, close, ...opened } = openUnfinished(this.#folder, sha256Node);
    const { header } = opened.trace.reader;
    const standing: RunStatus = {
      ...unended,
      world: 'sim',
      scenario: nameIn(header.scenario),
      seed: header.seed,
      events: progress.inputs,
      virtualSeconds: progress.at / microsPerSecond,
      findings: progress.findings,
    };
    this.#shown?.run.close();
    const run = new ShownRun({ standing, scenarioText: scenario, ...opened }, this.#cast, close);
    this.#shown = { run, stamp };
    return run;
  }

  close(): void {
    this.#shown?.run.close();
  }
}

const nameIn = (scenario: unknown): string => String((scenario as { readonly name?: unknown }).name);
