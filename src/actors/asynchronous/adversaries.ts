/** Workers that send a parameter server what it has to refuse, or what only a robust rule withstands. */
import * as Schema from 'effect/Schema';
import {
  changedResult,
  defineAdversary,
  ownPrefix,
  type AdversaryCommand,
  type AdversaryDefinition,
} from '../../authoring/actors/adversaries/define.ts';
import { compute, send, type IssuedCommand } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import type { Micros } from '../../kernel/time.ts';
import { bytesOfFloats } from '../../ml/floats.ts';
import { Model } from '../../ml/models/models.ts';
import { readVector } from '../../ml/tasks/task-blobs.ts';
import { defineLearningTask } from '../../ml/tasks/task-definition.ts';
import { Blob } from '../../ml/tasks/task-inputs.ts';
import type { ResultSubmitted } from '../../protocols/asynchronous/messages.ts';
import { asynchronousOptionsOf } from '../../protocols/asynchronous/options.ts';

const alone = { roles: ['async-worker'], tap: 'own', overhears: [], copies: 1, reads: {} } as const;
const hit = (what: string): AdversaryCommand => ({ type: 'act', what });

const Spoiling = Schema.Literals(['negated', 'shortened', 'not a number']);

/** Gives `{ update }`. Only `negated` needs the update as float32. */
export const spoilUpdateTask = defineLearningTask({
  name: 'spoil-update',
  version: 1,
  input: Schema.Struct({ model: Model, update: Blob, how: Spoiling, factor: Schema.Finite }),
  work: ({ update }) => update.bytes,
  run({ model, update, how, factor }, context) {
    if (how === 'shortened') return { update: context.write(context.read(update).slice(0, -1)) };
    // These bytes are NaN as a coordinate, and as the scale of a compressed block.
    if (how === 'not a number') return { update: context.write(new Uint8Array(update.bytes).fill(0xff)) };
    return {
      update: context.write(
        bytesOfFloats(readVector(model, update, 'update', context).map((change) => -factor * change)),
      ),
    };
  },
});

type Spoiler = { readonly key: string; readonly input: ValueMap; readonly held: InputEvent | null };

/** Holds back the result of the worker's task until its own task has changed the update in it. */
function spoiling(
  name: string,
  how: typeof Spoiling.Type,
  about: string,
  reads: AdversaryDefinition['reads'] = {},
): AdversaryDefinition {
  return defineAdversary<Spoiler>({
    ...alone,
    name,
    about,
    reads,
    start({ config, options: { factor = 1 } }) {
      const { model, compression } = asynchronousOptionsOf(config);
      return {
        key: how === 'negated' || compression === null ? 'train' : 'compress',
        input: { model, how, factor },
        held: null,
      };
    },
    hear(memory, { event }) {
      if (event.type !== 'computed' || event['key'] !== memory.key) return undefined;
      const input = { ...memory.input, update: (event['result'] as ValueMap)['update']! };
      return {
        memory: { ...memory, held: event },
        give: [],
        say: [compute(spoilUpdateTask.name, `${ownPrefix}spoil`, input)],
      };
    },
    notice(memory, event) {
      const held = memory.held!;
      const rested = { ...memory, held: null };
      if (event.type !== 'computed') return { memory: rested, give: [{ copy: 0, event: held }] };
      return {
        memory: rested,
        give: [{ copy: 0, event: changedResult(held, event['result'] as ValueMap) }],
        say: [hit(`${how} update`)],
      };
    },
  });
}

function submissionIn(command: IssuedCommand): { readonly to: string; readonly result: ResultSubmitted } | undefined {
  if (command.type !== 'send' || command.message.kind !== 'ResultSubmitted') return undefined;
  return { to: command.to, result: command.message as ResultSubmitted };
}

const futureVersion = defineAdversary<null>({
  ...alone,
  name: 'async-future-version',
  about: 'Claims to have trained on a version of the model that does not exist yet.',
  start: () => null,
  speak(_, command) {
    const sent = submissionIn(command);
    return (
      sent && {
        say: [
          send(sent.to, { ...sent.result, version: sent.result.version + 1_000_000 }),
          hit('claimed a future version'),
        ],
      }
    );
  },
});

/** The worker sends its update again each time that the server misses it, so the adversary needs no timer. */
const tooLate = defineAdversary<{ readonly patience: Micros; readonly assignment: number; readonly untilUs: Micros }>({
  ...alone,
  name: 'async-too-late',
  about: 'Holds each update back for `patience`, so that it arrives stale.',
  reads: { patience: 5_000_000 },
  start: ({ options }) => ({ patience: options.patience!, assignment: 0, untilUs: 0 }),
  speak(memory, command, _copy, { mono }) {
    const assignment = submissionIn(command)?.result.assignment;
    if (assignment === undefined) return undefined;
    if (assignment === memory.assignment) return mono < memory.untilUs ? { say: [] } : undefined;
    return { memory: { ...memory, assignment, untilUs: mono + memory.patience }, say: [hit('held an update back')] };
  },
});

const stuffing = defineAdversary<null>({
  ...alone,
  name: 'async-stuffing',
  about: 'Sends each update three more times: as it is, and under the numbers of the assignments before and after it.',
  start: () => null,
  speak(_, command) {
    const sent = submissionIn(command);
    if (sent === undefined) return undefined;
    const again = [0, -1, 1].map((shift) =>
      send(sent.to, { ...sent.result, assignment: sent.result.assignment + shift }),
    );
    return { say: [command, ...again, hit('repeated an update')] };
  },
});

export const asynchronousAdversaries: readonly AdversaryDefinition[] = [
  spoiling('async-sign-flip', 'negated', 'Sends a parameter server its negated update, multiplied by `factor`.', {
    factor: 1,
  }),
  spoiling('async-wrong-length', 'shortened', 'Sends a parameter server an update that is a byte too short.'),
  spoiling('async-non-finite', 'not a number', 'Sends a parameter server an update that is full of NaN.'),
  futureVersion,
  tooLate,
  stuffing,
];
