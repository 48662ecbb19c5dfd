/** Lets `orrery deploy` say of a carrier's time-outs what `orrery run` says. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { readDataFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { CarrierRefused, type CarrierNote } from '../../../scenario/machines/carrier-timeouts.ts';
import { prepareSections } from '../../../scenario/prepare.ts';
import { problemText } from '../../../scenario/problems.ts';
import { carrierNoteText } from '../../../scenario/warnings.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import type { DeploymentData } from './deployment-data.ts';

/** Throws `CommandRefused` for a time-out with which no node would start. The data need not be on this machine. */
export async function checkCarriedTimeouts(
  { scenario, registry, place }: LoadedScenario,
  { files }: DeploymentData,
  terminal: Terminal,
): Promise<void> {
  if (scenario.carry === undefined) return;
  const tellUnchecked = (reason: string): void =>
    terminal.words(`The time-outs were not compared with the carrier: ${reason}`);

  const options = { isOffline: true, signal: terminal.interrupted };
  const read = () => readDataFiles(scenario, registry, place, dataFoldersOf(terminal.environment), options);
  const data = files === undefined ? await read().finally(stopIdlePrograms) : { kind: 'read' as const, files };
  if (data.kind === 'refused') return tellUnchecked(data.problems[0]!.message);

  const onCarrierNote = (note: CarrierNote): void => terminal.words(carrierNoteText(note, place));
  try {
    prepareSections(
      scenario,
      registry,
      { files: data.files, gunzip: gunzipData, onCarrierNote },
      new BlobStore(sha256Node),
    );
  } catch (error) {
    if (!(error instanceof SectionRefused)) throw error;
    const text = problemText({ ...place(error.path), message: error.message });
    if (error instanceof CarrierRefused) throw new CommandRefused(text);
    tellUnchecked(text);
  }
}
