/** What the machines of programs send each other, and what they observe by themselves. */
import * as Schema from 'effect/Schema';
import type { StepCommand } from '../kernel/step.ts';
import { CountSchema, defineMessage, defineProtocol, type MessageIn } from '../protocols/define.ts';

/** Both ends of a connection know it by one name, and by whether a segment is for the end that connected. */
const connection = { connection: Schema.String, toClient: Schema.Boolean };
const key = ['connection'];

const tcpMessages = [
  defineMessage('Connect', { ...connection, port: CountSchema, fromPort: CountSchema }, key),
  defineMessage('Accept', connection, key),
  defineMessage('Data', { ...connection, offset: CountSchema, bytes: Schema.Uint8Array }, key),
  defineMessage('End', { ...connection, offset: CountSchema }, key),
  defineMessage('Reset', connection, key),
] as const;

export type Segment = MessageIn<typeof tcpMessages>;

export const logKind = 'program-log';
export const exitKind = 'program-exited';

/** The lines of the log among the commands of a step. */
export const linesIn = (commands: readonly StepCommand[]): string[] =>
  commands.flatMap((one) => (one.type === 'record' && one.kind === logKind ? (one.data['line'] as string) : []));

/** Whether only Orrery may observe a kind. */
export const isReservedKind = (kind: string): boolean => kind.startsWith('world-') || kind.startsWith('program-');

export const tcpProtocol = defineProtocol({
  name: 'program-tcp',
  about: 'The TCP connections of programs.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'as the program does', byzantine: 'none' },
  messages: tcpMessages,
  records: {
    [logKind]: 'A program has printed a line that is no observation.',
    [exitKind]: 'A program has ended with the exit code 0.',
  },
  invariants: [],
  phrases: [],
  measures: [],
});
