/** The files of a server that may be killed. Python reports each state that they pass through, and each is saved. */
import { timerId } from '../../authoring/actors/alarms.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ServerFile } from '../../protocols/flower/tasks.ts';
import type { LinkStep } from './link-context.ts';
import type { EventOf } from './step.ts';

type Stored = { readonly files: readonly ServerFile[]; readonly torn: string | null };

/** Ends a save. */
export const saveTimer = timerId('superlink', 'save');
/** Repeats a call of the server that a fault has failed. */
export const retryTimer = timerId('superlink', 'retry');
/** The delay of `retryTimer`. */
export const retryAfterUs: Micros = 5_000_000;

const filesKey = 'server-files';
/** How long a file is written only in part. */
const writingUs: Micros = 100_000;

/** Takes over the files that the last life has left. */
export function restoreDisk(step: LinkStep, { records }: EventOf<'restored'>): void {
  const { files, torn } = (records[filesKey] ?? { files: [], torn: null }) as Stored;
  step.set({ files, disk: { ...step.state.disk!, files } });
  step.observe('flower-server-restarted', { files: files.filter(({ content }) => content !== null).length, torn });
}

/** Writes the first of the pending saves. */
export function beginSave(step: LinkStep): void {
  const { saves, contents } = step.state.saving!;
  const { files: changes, torn = null } = saves![0]!;
  const changed = changes.map(({ path, content }) => ({
    path,
    content: content === null ? null : contents[content]!.ref,
  }));
  const paths = new Set(changes.map(({ path }) => path));
  const files = [...(step.state.files ?? []).filter(({ path }) => !paths.has(path)), ...changed];
  step.set({ files });
  step.save(filesKey, { files, torn } satisfies Stored);
}

/** Lets the first pending save take its time. It is on the disk, so a kill now leaves its files, torn or whole. */
export function beginSaveDelay(step: LinkStep): void {
  const { torn } = step.state.saving!.saves![0]!;
  if (torn !== undefined) step.observe('flower-saving', { path: torn });
  step.arm(saveTimer, torn === undefined ? 1 : writingUs);
}
