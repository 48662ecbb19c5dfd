/** Scenario options for a trainer: a process, in any language, that has the model and trains it (docs/trainers.md). */
import * as Schema from 'effect/Schema';
import { present } from '../../kernel/assert.ts';
import { parseReply, programFileName } from '../../kernel/programs.ts';
import { TaskRefused } from '../../kernel/tasks.ts';
import type { Dataset } from '../../ml/data/dataset.ts';
import { initializedModel, initializeRequest } from '../../ml/training/trainer-calls.ts';
import { SectionRefused } from '../define.ts';
import type { PrepareInput, ProgramDefinition } from '../define.ts';
import { DurationUs } from '../quantities.ts';
import { loadParts } from '../data-options.ts';

const commandForm = 'a command in one line, such as "python train.py"';
const Command = Schema.String.annotate({ expected: commandForm })
  .check(Schema.isPattern(/^[^\s\p{Cc}][^\p{Cc}]{0,4095}$/u, { expected: commandForm }));

const defaultTimeoutUs = 120_000_000;
const timeoutUsMax = 86_400_000_000;

export const trainerWords = {
  trainer: Schema.optionalKey(Command)
    .annotateKey({ description: 'A shell command that trains and evaluates its own model, run in the folder of the scenario.' }),
  trainerTimeout: Schema.optionalKey(DurationUs)
    .annotateKey({ description: 'The real time that one call of the trainer may take; 120s where it is left out.' }),
  trainerProcesses: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 256 })))
    .annotateKey({ description: 'How many processes of the trainer work at one time; 1 where it is left out.' }),
} as const;

type TrainerWords = Schema.Struct<typeof trainerWords>['Type'] & Parameters<typeof loadParts>[0];

/** The trainer as a program. The quadratic surrogate model replaces it, as it does any model. */
export function trainerProgram(words: TrainerWords): ProgramDefinition | undefined {
  const { trainer: command, trainerTimeout = defaultTimeoutUs, trainerProcesses: processes = 1, model, seed } = words;
  if (command === undefined || model === 'bowl') return undefined;
  return {
    key: 'trainer', command, processes, timeoutMs: trainerTimeout / 1_000,
    opening(input) {
      if (model !== 'mlp') throw new SectionRefused('a trainer has its own model: leave out either model or trainer', ['model']);
      if (trainerTimeout < 1_000 || trainerTimeout > timeoutUsMax) throw new SectionRefused('expected 1ms to 24h', ['trainerTimeout']);
      return initializeRequest(loadParts(words, input).train, seed);
    },
  };
}

/** The model and first weights of the trainer's first reply. Throws `SectionRefused`. */
export function modelOfTrainer({ files }: PrepareInput, data: Dataset): ReturnType<typeof initializedModel> {
  const bytes = files.get(programFileName);
  if (bytes === undefined) throw new SectionRefused('no process can be started here: run the scenario with `orrery run`', ['trainer']);
  try {
    return initializedModel(present(parseReply(bytes), 'the first reply of the trainer'), data);
  } catch (error) {
    if (error instanceof TaskRefused) throw new SectionRefused(error.message, ['trainer']);
    throw error;
  }
}
