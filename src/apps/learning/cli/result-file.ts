/** Writes the result of a training beside a model's file. */
import { statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { writeResults, type FileKind, type OnKept } from '../../../platform/own-files.ts';
import type { TrainingResult } from '../../../protocols/learning/result/training-result.ts';

const kind: FileKind = { name: 'result', head: /^\{\n {2}"format": 1,\n {2}"round": /u };

/** model.safetensors gets metrics.json, another NAME.safetensors gets NAME.metrics.json, and a pipe gets nothing. */
export function writeResultBeside(modelPath: string, { format, round, ...rest }: TrainingResult, onKept: OnKept): void {
  if (!statSync(modelPath).isFile()) return;
  const name = basename(modelPath, '.safetensors');
  const path = join(dirname(modelPath), name === 'model' ? 'metrics.json' : `${name}.metrics.json`);
  writeResults([{ path, kind, content: `${JSON.stringify({ format, round, ...rest }, null, 2)}\n` }], onKept);
}
