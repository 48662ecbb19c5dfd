/**
 * Exports a run as lines of JSON, for programs: a head, then a line for each step and for each event outside
 * of steps.
 *
 * Values have the format of journals (platform/json-value): bytes and numbers that JSON lacks become
 * `{"$bytes": …}` and `{"$number": …}`. docs/reference/topics/run-files.md lists the fields.
 */
import type { Value } from '../../kernel/codec.ts';
import { ascii, literals, Output } from '../../platform/output.ts';
import type { RunAbout } from './run-about.ts';
import type { FormatWriter, TracedEvent, TracedStep } from './traced-steps.ts';

/** Changes when a field changes its meaning or is removed. */
const formatVersion = 1;

/** The prefix of each value in the line of a step. */
const before = literals({
  step: '{"kind":"step","step":',
  at: ',"atUs":',
  node: ',"node":',
  event: ',"event":',
  cause: ',"cause":{"step":',
  waitedFor: ',"waitedFor":',
  causingFrame: ',"frame":',
  sent: '},"sent":[',
  sentWithoutCause: ',"cause":null,"sent":[',
  frame: '{"frame":',
  to: ',"to":',
  message: ',"message":',
  commands: '],"commands":[',
  observations: '],"observations":[',
  observation: '{"observation":',
  data: ',"data":',
  nextLine: ']}\n',
});

export class JsonLinesWriter implements FormatWriter {
  readonly output = new Output();

  constructor({ verdict: { scenario, seed, world, trace }, nodes }: RunAbout) {
    this.#line({ kind: 'run', format: formatVersion, scenario, seed, world, trace, nodes });
  }

  add(event: TracedEvent): void {
    if (event.kind === 'step') return this.#step(event);
    const { kind, at: atUs, node } = event;
    if (event.kind === 'observation') {
      return this.#line({ kind, atUs, node, observation: event.name, data: event.data });
    }
    const [first, second] = event.words;
    this.#line(
      kind === 'hit'
        ? { kind, atUs, node, fault: first, what: second }
        : { kind, atUs, node, fate: first, frame: second },
    );
  }

  end(): void {}

  #line(entry: Value): void {
    this.output.json(entry).byte(ascii.newline);
  }

  #step({ mark, event, cause, sent, commands, observations }: TracedStep): void {
    const { output } = this;
    output.literal(before.step).number(mark.number).literal(before.at).number(mark.at);
    output.literal(before.node).jsonName(mark.node).literal(before.event).json(event);
    if (cause !== null) {
      output.literal(before.cause).number(cause.step.number);
      output.literal(before.waitedFor).jsonName(cause.wait).literal(before.causingFrame).json(cause.frame);
    }
    output.literal(cause === null ? before.sentWithoutCause : before.sent);
    sent.forEach(({ number, to, message }, index) => {
      output.commaBefore(index).literal(before.frame).number(number).literal(before.to).jsonName(to);
      output.literal(before.message).json(message).byte(ascii.closeMap);
    });
    output.literal(before.commands);
    commands.forEach((command, index) => output.commaBefore(index).json(commandEntry(command)));
    output.literal(before.observations);
    observations.forEach(({ name, data }, index) => {
      output
        .commaBefore(index)
        .literal(before.observation)
        .jsonName(name)
        .literal(before.data)
        .json(data)
        .byte(ascii.closeMap);
    });
    output.literal(before.nextLine);
  }
}

/** The trace has an armed timer as a short list; the export names its fields. */
function commandEntry(command: Value): Value {
  if (!Array.isArray(command)) return command;
  const [type, id, generation, delayUs, event] = command as readonly Value[];
  return {
    type: type ?? null,
    id: id ?? null,
    generation: generation ?? null,
    delayUs: delayUs ?? null,
    event: event ?? null,
  };
}
