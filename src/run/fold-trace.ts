/**
 * Folds a stored trace: every node is stepped through its recorded inputs without any world, and must issue exactly the
 * commands in the trace.
 *
 * It proves that the run's actors depend on nothing but their inputs, and it names the first command that does not
 * follow from them. A step that a fault cut short (the node was stopped by a fault that its own observation triggered)
 * has fewer commands in the trace; those it has must still be the first ones.
 */
import { asStarted } from '../host/actor.ts';
import { Fold } from '../host/fold.ts';
import type { NodeSpecification } from '../host/node.ts';
import type { HostedCommand } from '../host/stepper/stepper.ts';
import { TimerTable } from '../host/timers.ts';
import { firstDifferingPath, valueText } from '../judge/first-difference.ts';
import type { TraceReader, TraceRecord } from '../judge/trace-reader.ts';
import type { Finding } from '../judge/verdict.ts';
import type { Value } from '../kernel/codec.ts';
import type { Input } from '../kernel/contract.ts';
import { tracedCommand } from '../simulator/watching/recorder.ts';
import { TracedInputs } from './traced-input.ts';

interface FoldedNode {
  readonly specification: NodeSpecification;
  fold: Fold;
  readonly timers: TimerTable;
  /** Commands of the latest step that the trace has not shown yet, the next one last. */
  expected: HostedCommand[];
}

/** The first record that does not follow from the inputs before it; undefined when all do. `crash` ended the run. */
export function firstUnfoldedRecord(
  reader: TraceReader,
  specifications: readonly NodeSpecification[],
  crash?: Pick<Finding, 'node' | 'at'>,
): Finding | undefined {
  const nodes = new Map<string, FoldedNode>();
  for (const specification of specifications) {
    nodes.set(specification.id, { specification, fold: foldOf(specification), timers: new TimerTable(), expected: [] });
  }
  const inputs = new TracedInputs(reader.header);
  for (const record of reader.records()) {
    const node = nodes.get(record.node);
    if (node === undefined) continue;
    let message: string | undefined;
    try {
      if (record.kind === 'input') message = stepThrough(node, record, inputs.of(record));
      else if (record.kind === 'commands') message = matches(node, record);
    } catch (error) {
      // The step that crashed the run throws here too.
      if (record.node === crash?.node && record.at === crash.at) return undefined;
      throw error;
    }
    if (message !== undefined) return findingAt(record, message);
  }
  return undefined;
}

const foldOf = ({ id, role, config, wrapping }: NodeSpecification): Fold => new Fold(role, id, config, wrapping);

function findingAt({ sequence, at, node }: TraceRecord, message: string): Finding {
  return {
    class: 'nondeterministic',
    property: '',
    at,
    node,
    event: sequence,
    message: `record ${sequence}: ${message}`,
    facts: [],
  };
}

/** Applies an input; returns a message if the previous step issued more commands than the trace shows. */
function stepThrough(node: FoldedNode, record: TraceRecord, input: Input): string | undefined {
  const missing = node.expected.at(-1);
  if (missing !== undefined && input.event.type !== 'start') {
    const asked = valueText(recordOf(node.timers, missing));
    return `the step before this input of ${record.node} also asked for ${asked}, which the trace does not have`;
  }
  if (input.event.type === 'start') {
    node.timers.clear();
    node.fold = foldOf(asStarted(node.specification, input.event));
  }
  node.expected = node.fold.take(input).filter(isTraced).toReversed();
  return undefined;
}

/** Observations have a chain of their own, and an adversary's acts are traced as fault hits. */
function isTraced({ type }: HostedCommand): boolean {
  return type !== 'record' && type !== 'act';
}

/** A command as the trace holds it (see simulator/watching/recorder). */
function recordOf(timers: TimerTable, command: HostedCommand): Value {
  if (command.type === 'arm') {
    const { generation } = timers.arm(command.id, 0, command.event);
    // Only the count of generations is needed here.
    timers.cancel(command.id);
    return ['arm', command.id, generation, command.delayUs, command.event];
  }
  return tracedCommand(command);
}

function matches(node: FoldedNode, { value, node: id }: TraceRecord): string | undefined {
  const command = node.expected.pop();
  if (command === undefined) {
    return `${id} is said to have asked for ${valueText(value)}, and its inputs ask for nothing more`;
  }
  // A kill may cut a step short, so a timer counts only once the trace shows it.
  const expected = recordOf(node.timers, command);
  const path = firstDifferingPath(expected, value);
  if (path === undefined) return undefined;
  return `${id} asks for ${valueText(expected)}, and the trace has ${valueText(value)} (first difference at "${path}")`;
}
