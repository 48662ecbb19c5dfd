/**
 * Writes checkpoints into the folder of a run. Each is renamed into place when complete, so a killed run leaves no
 * partial checkpoint.
 */
import { mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  checkpointFile,
  checkpointScenarioFile,
  checkpointsFolder,
  type CheckpointFile,
} from '../../authoring/protocols/results/checkpoints.ts';
import { BatchFile } from '../../platform/batch-file.ts';
import { addVersion } from '../../platform/model-version.ts';
import { orRefuse } from '../../platform/refused.ts';
import { replaceFile, replaceThrough } from '../../platform/whole-file.ts';
import { runFiles } from './place.ts';

/** A model may reveal the rows that it has learned from. */
const ownerOnly = { mode: 0o600 };

/**
 * Replaces the newest checkpoint. One that `stays` also gets a folder of its round, with the model. Throws
 * `FolderRefused`.
 */
export function writeCheckpointFiles(run: string, checkpoint: CheckpointFile, stays: boolean): void {
  const { round, pieces, modelFile, bestModelFile } = checkpoint;
  const all = join(run, checkpointsFolder);
  const roundFolder = join(all, String(round));
  const next = join(all, 'next');
  orRefuse('write', all, () => {
    mkdirSync(stays ? roundFolder : all, { recursive: true });
    if (stays) replaceFile(join(roundFolder, checkpointScenarioFile), readFileSync(join(run, runFiles.scenario)));
    for (const folder of stays ? [run, roundFolder] : [run]) {
      replaceThrough(next, join(folder, checkpointFile), (draft) => writePieces(draft, pieces));
    }
    if (bestModelFile !== undefined) replaceFile(join(run, runFiles.bestModel), addVersion(bestModelFile), ownerOnly);
    if (stays) replaceFile(join(roundFolder, runFiles.model), addVersion(modelFile), ownerOnly);
    else if (readdirSync(all).length === 0) rmdirSync(all);
  });
}

function writePieces(path: string, pieces: readonly Uint8Array[]): void {
  // This file holds the states of single nodes, so it is as private as the journal.
  const file = new BatchFile(path, 0o600);
  try {
    for (const piece of pieces) file.append(piece);
    file.close();
  } finally {
    file.abandon();
  }
}
