/**
 * `eventually: converges`. Once the faults are over and the system has settled, all living nodes give the same final
 * reads, and have the same values in the named fields of their states.
 *
 * A difference or a silent node is a failure. An agreement that could not have been otherwise is vacuous.
 */
import * as Schema from 'effect/Schema';
import { calledKind, endedKind, operationsOf } from '../../faults/calls/plan.ts';
import { partAt, valueText } from '../../judge/first-difference.ts';
import type { Value } from '../../kernel/codec.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import {
  irrelevant,
  observing,
  satisfied,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { carriesState, stateKindOf, type StateData } from '../../kernel/verdicts/node-states.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import { ConvergesOptions, type ReadyRequest } from '../properties/ready-properties.ts';
import { versionsOf } from '../roles/role-versions.ts';
import {
  emptyReadLog,
  noteCallEnd,
  readText,
  showsChange,
  type NodeValue,
  type ReadLog,
  type ReadRules,
} from './compared-reads.ts';
import { findDifference, identityOf, normalize, type Tolerance } from './value-difference.ts';

type Options = typeof ConvergesOptions.Type;

/** A field of one node, with the step that last changed it. An absent field has no value. */
type FieldValue = { readonly value?: Value; readonly sequence: number; readonly at: Micros };

type State = {
  readonly log: ReadLog;
  /** By field and node. They are not followed once the system has settled. */
  readonly fields: Record<string, Record<NodeId, FieldValue>>;
  hasFieldChanged: boolean;
  /** Null until the system has settled. */
  living: readonly NodeId[] | null;
  isJudged: boolean;
};

const { isKind } = observing<WorldData>();

const vacuous = (because: string): PropertyOutcome => ({ applies: false, holds: true, isInconclusive: true, because });

function failure(because: string, ...values: readonly NodeValue[]): PropertyOutcome {
  const facts = values.map(({ fact }) => fact).sort((a, b) => a.sequence - b.sequence);
  const failedAt = facts.at(-1);
  return { applies: true, holds: false, expired: true, because, facts, ...(failedAt && { failedAt }) };
}

/** Makes the property. Throws `UserMistake` if the scenario has nothing to compare. */
export function makeProperty(request: ReadyRequest): Property<State> {
  const options = Schema.decodeUnknownSync(ConvergesOptions)(request.options);
  const roles = checkRoles(options, request);
  const rules = chooseReads(options, request);
  const callKinds = rules.compared.size > 0 ? [calledKind, endedKind] : [];

  return {
    name: request.name,
    kind: 'eventually',
    watches: ['world-settled', 'world-verified', 'world-run-ended', ...callKinds, ...roles.map(stateKindOf)],
    start: () => ({ log: emptyReadLog(), fields: {}, hasFieldChanged: false, living: null, isJudged: false }),
    observe(state, observation) {
      if (state.isJudged) return irrelevant;
      if (observation.kind === 'world-verified') {
        state.isJudged = true;
        const outcomes = [judgeReads(state, rules), judgeFields(state, options)];
        return outcomes.find(({ holds }) => !holds) ?? outcomes.find(({ applies }) => !applies) ?? satisfied;
      }
      if (isKind(observation, 'world-run-ended') && observation.data.complete) {
        return { ...failure('the run ended before its nodes were compared: raise its `limits`'), isUndecided: true };
      }

      if (isKind(observation, 'world-settled')) state.living = observation.data.living;
      else if (isKind(observation, calledKind)) state.log.inputs[observation.data.call] = observation.data.input;
      else if (isKind(observation, endedKind)) noteCallEnd(state.log, rules, observation, observation.data);
      else if (carriesState(observation) && state.living === null) noteFields(state, options, observation);
      return irrelevant;
    },
  };
}

/** The roles under `state`. */
function checkRoles({ state = {} }: Options, { scenario, vocabulary }: ReadyRequest): string[] {
  for (const role of Object.keys(state)) {
    if (!Object.hasOwn(scenario.nodes, role)) {
      throw new UserMistake(
        `unknown role "${role}" under \`with\`: this scenario has ${Object.keys(scenario.nodes).join(', ')}`,
      );
    }
    if (vocabulary.roles.get(role)?.isProgram === true) {
      throw new UserMistake(`${role} is a program, whose state cannot be read: compare its \`reads\` instead`);
    }
  }
  return Object.keys(state);
}

/** By default all reads are compared, unless fields are. */
function chooseReads(options: Options, { name: phrase, scenario, vocabulary }: ReadyRequest): ReadRules {
  const operations = Object.keys(scenario.nodes)
    .flatMap((role) => versionsOf(vocabulary, role))
    .flatMap((role) => Object.entries(operationsOf(role)));
  const names = [...new Set(operations.map(([name]) => name))];
  const reads = operations.filter(([, { changes }]) => !changes).map(([name]) => name);
  const verified = scenario.calls?.ending?.verify?.map(({ name }) => name);

  for (const name of options.reads ?? []) {
    if (!names.includes(name)) {
      throw new UserMistake(
        `unknown operation "${name}" under \`with\`: this scenario has ${names.join(', ') || 'none'}`,
      );
    }
    if (!(verified ?? reads).includes(name)) {
      throw new UserMistake(
        `no final call reads "${name}": add it to \`finally.verify\`, with \`node: { ROLE: all }\``,
      );
    }
  }

  const hasFields = Object.keys(options.state ?? {}).length > 0;
  const compared = new Set(
    options.reads ?? (hasFields ? [] : reads.filter((name) => verified?.includes(name) ?? true)),
  );
  if (compared.size === 0 && !hasFields) {
    throw new UserMistake(
      `nothing here can show that the system ${phrase}: it needs a final call of an operation with \`changes: false\`, ` +
        'or fields to compare, as in `with: { state: { ROLE: [FIELD] } }`',
    );
  }

  const serving = [...vocabulary.roles.values()].filter((role) =>
    Object.keys(operationsOf(role)).some((name) => compared.has(name)),
  );
  return {
    ...options,
    compared,
    roles: verified === undefined ? serving.map(({ name }) => name) : [],
    writes: new Set(names.filter((name) => !reads.includes(name) && !compared.has(name))),
  };
}

function noteFields(
  run: State,
  options: Options,
  { node, role, sequence, at, data }: Observation<string, StateData>,
): void {
  const { state } = data;
  for (const field of options.state?.[role] ?? []) {
    const values = (run.fields[field] ??= {});
    if (state === null) {
      delete values[node];
      continue;
    }

    const before = values[node];
    const value = partAt(state, field);
    if (before !== undefined && before.value === value) continue;
    values[node] = { sequence, at, ...(value !== undefined && { value }) };
    if (before === undefined || run.hasFieldChanged) continue;
    const [was, is] = [before.value, value].map((one) => identityOf(normalize(one ?? null, options)));
    run.hasFieldChanged = was !== is;
  }
}

function judgeFields({ fields, hasFieldChanged }: State, options: Options): PropertyOutcome {
  const names = [...new Set(Object.values(options.state ?? {}).flat())];
  for (const field of names) {
    const values = inIdOrder(Object.keys(fields[field] ?? {})).map((node): NodeValue => {
      const { value, sequence, at } = fields[field]![node]!;
      const fact = { sequence, at, node, words: `has ${field}=${valueText(value)}` };
      return { outcome: 'answered', fact, ...(value !== undefined && { value: normalize(value, options) }) };
    });
    const disagreement = findDisagreement(field, values, options);
    if (disagreement !== undefined) return disagreement;
  }

  for (const field of names) {
    const values = Object.values(fields[field] ?? {});
    if (values.length < 2) return vacuous(`fewer than two living nodes have ${field}, so nothing was compared`);
    if (values[0]!.value === undefined) return vacuous(`no node has a field "${field}" in its state: check its name`);
  }
  if (names.length === 0 || hasFieldChanged) return satisfied;
  return vacuous(`the nodes agree only because ${names.join(', ')} never changed`);
}

function judgeReads({ log, living }: State, rules: ReadRules & Options): PropertyOutcome {
  if (rules.compared.size === 0) return satisfied;
  const reads = Object.values(log.reads);
  for (const read of reads) {
    const disagreement = findDisagreement(readText(read), Object.values(read.finals), rules);
    if (disagreement !== undefined) return disagreement;
  }

  const compared = reads.filter(({ finals }) => Object.keys(finals).length > 1);
  const missed = rules.reads?.find((name) => !compared.some((read) => read.name === name));
  if (compared.length === 0 || missed !== undefined) {
    const when = log.isDisturbed ? ' before the first final write' : '';
    return vacuous(
      `no final ${missed ?? 'read'} was made at two living nodes${when}: check \`nodes\` and \`finally.verify\``,
    );
  }

  const answered = compared.filter(({ finals }) => Object.values(finals)[0]!.outcome === 'answered');
  const declined = compared.find(({ name }) => !answered.some((read) => read.name === name));
  if (declined !== undefined) return vacuous(`every node declined every final ${declined.name}`);
  const unreadable = compared.find(
    ({ first, finals }) =>
      first !== undefined && Object.values(finals).some(({ outcome, isAbsent }) => outcome === 'declined' && !isAbsent),
  );
  if (unreadable !== undefined) {
    return vacuous(`every node declined ${readText(unreadable)}, which was answered earlier`);
  }

  const readNodes = new Set(answered.flatMap(({ finals }) => Object.keys(finals)));
  const readRoles = new Set([...rules.roles, ...Array.from(readNodes, (node) => parseNodeId(node)?.role)]);
  const unread = living?.find((node) => readRoles.has(parseNodeId(node)?.role) && !readNodes.has(node));
  if (unread !== undefined) {
    return vacuous(`${unread} was not compared: read all nodes of its role in \`finally.verify\``);
  }

  if (showsChange(log, answered)) return satisfied;
  return vacuous('the nodes agree, but no read shows that anything ever changed: let the workload both write and read');
}

/** The failure, if a node is silent or two differ. Nodes that all decline agree, as on a key that does not exist. */
function findDisagreement(
  subject: string,
  values: readonly NodeValue[],
  tolerance: Tolerance,
): PropertyOutcome | undefined {
  const silent = values.find(({ outcome }) => outcome === 'unknown');
  if (silent !== undefined) return failure(`${silent.fact.node} does not answer ${subject} after the faults`, silent);

  const first = values.find(({ outcome }) => outcome === 'answered');
  if (first === undefined) return undefined;
  for (const other of values) {
    const left = first.fact.node;
    const right = other.fact.node;
    if (other.outcome === 'declined') {
      return failure(`${left} answers ${subject}, and ${right} declines it`, first, other);
    }

    const difference = findDifference(first.value, other.value, tolerance);
    if (difference === undefined) continue;
    const [one, two] = [first, other].map(({ value = null }) => identityOf(normalize(value, { unordered: true })));
    const isOrderOnly = one === two && first.value !== undefined && other.value !== undefined;
    const advice = isOrderOnly ? '; if the order of lists does not matter, add `with: { unordered: true }`' : '';
    const sides = `${left} ${difference.left}, and ${right} ${difference.right}`;
    return failure(`the nodes differ in ${subject}${difference.path}: ${sides}${advice}`, first, other);
  }
  return undefined;
}
