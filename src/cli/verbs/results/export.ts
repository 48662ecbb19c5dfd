/**
 * `orrery export RUN`: writes a finished run in a format of other tools.
 *
 * The result is the path of the file, or the export itself where the file is `-`. A folder without a run, or
 * a damaged one, is refused with exit code 2, and then nothing is written.
 */
import { basename, join } from 'node:path';
import { printable } from '../../../kernel/text/plain-words.ts';
import { isReplaceable, keepFile, refuseFolder } from '../../../platform/own-files.ts';
import { eventFileName, exportRun } from '../../../report/export/export-run.ts';
import { writeWholePieces } from '../../../report/export/write-pieces.ts';
import { exportKind } from '../../../report/file-kinds.ts';
import { namedRun } from '../../../run/folder/named-run.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { ExportFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { readingLines } from '../../paced-lines.ts';

/** Exports a run and gives the exit code. Throws `FolderRefused`. */
export async function exportStoredRun(
  run: string,
  flags: ExportFlags,
  { terminal, engine }: Surroundings,
): Promise<number> {
  const { format, out, begin } = flags;
  const folder = namedRun(run);
  const { systems } = await engine();
  const {
    verdict,
    ending,
    bytes,
    notes = [],
  } = await exportRun({
    folder,
    format,
    systems,
    jepsen: flags,
    beginUnixUs: begin * 1_000,
    onRead: readingLines(terminal, ['checked', 'exported']),
  });
  for (const note of notes) terminal.words(printable(note));
  if (verdict.partial === true) {
    terminal.words(`${folder} was cut short: its export ends at ${verdict.virtualSeconds.toFixed(1)} s.`);
  }
  if (out === '-') {
    await terminal.bytes(bytes);
    return terminal.interrupted.aborted ? exitCodes.interrupted : exitCodes.pass;
  }
  // The run may come from an untrusted source, so its name must not lead to another folder.
  const named = out ?? `${verdict.scenario.replaceAll(/[/\\]/gu, '-')}-${verdict.seed}.${ending}`;
  const file = format === 'tensorboard' && !basename(named).includes('tfevents') ? join(named, eventFileName) : named;
  refuseFolder(file);
  const keepForeign = (): void => {
    if (!isReplaceable(file, exportKind)) keepFile(file, terminal.words);
  };
  if (!(await writeWholePieces(file, bytes, terminal.interrupted, keepForeign))) return exitCodes.interrupted;
  terminal.result(file);
  return exitCodes.pass;
}
