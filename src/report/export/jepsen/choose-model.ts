/** Chooses the model of an exported history from its scenario and its recorded calls. No role file is executed. */
import { HistoryRefused, ModelRefused } from '../../../checker/history/calls.ts';
import { mapOperations, verbsOf, type DataType, type Mapping } from '../../../checker/ready/mapping.ts';
import { parseText } from '../../../checker/ready/results.ts';
import type { SeenObservation } from '../../../kernel/properties.ts';
import { fromPlain, isRecord } from '../../../kernel/values/rich-values.ts';
import { builtInName } from '../../../scenario/roles/beside-own.ts';
import type { StoredScenario } from '../../run-tables/stored-scenario.ts';
import { parseTransaction, type CallInput } from './transactions.ts';
import {
  isElleModel,
  spellFlag,
  Translation,
  type Invocation,
  type JepsenModel,
  type TranslationOptions,
  type TranslationPlan,
} from './translation.ts';

/** The flags of `orrery export` for the format `jepsen`. */
export interface JepsenFlags {
  readonly model?: JepsenModel | undefined;
  /** Each as `NAME=VALUE`. */
  readonly with?: readonly string[] | undefined;
  readonly key?: string | undefined;
}

/** A model that fits all calls of a run, and what to tell the user about it. */
export interface ChosenModel {
  readonly plan: TranslationPlan;
  readonly notes: readonly string[];
}

/** Reads the observations of the run from their beginning. */
type ReadObservations = () => Iterable<SeenObservation>;

/** The data type of each model, in the order in which models are tried. */
const dataTypes = new Map<JepsenModel, DataType>([
  ['rw-register', 'store'],
  ['cas-register', 'store'],
  ['queue', 'queue'],
  ['counter', 'counter'],
  ['set', 'set'],
  ['list-append', 'set'],
]);

const operationOptions: readonly string[] = [...new Set([...dataTypes.values()].flatMap(verbsOf)), 'ignore'];
const fieldOptions = ['key', 'value', 'from', 'to', 'result'];
const valueOptions = ['initial', 'empty'];
const noMapping: Mapping = { operations: new Map(), keyField: undefined, resultField: undefined };

/** The operations that were called, with the fields of their inputs, and those of them that are transactions. */
interface Survey {
  readonly fields: ReadonlyMap<string, ReadonlySet<string>>;
  readonly transactions: ReadonlySet<string>;
  /** The data types whose mapping was held against the roles before the run. */
  readonly checkedTypes: ReadonlySet<DataType | undefined>;
}

/** The input of an observation of a valid call; undefined for any other observation. */
export function inputOfCall({ kind, data }: Pick<SeenObservation, 'kind' | 'data'>): CallInput | undefined {
  if (kind !== 'world-operation-called' || data['isMalformed'] === true) return undefined;
  const input = fromPlain(data['input']);
  return isRecord(input) ? input : undefined;
}

/** Throws `ModelRefused` for a run without calls, and for flags that do not fit it. */
export function chooseModel(scenario: StoredScenario, read: ReadObservations, flags: JepsenFlags): ChosenModel {
  const survey = surveyCalls(scenario, read());
  if (survey.fields.size === 0) throw new ModelRefused('it has no calls: give its scenario a `workload` or `operate`');
  const given = parseOptions(flags.with ?? []);

  const refusals: string[] = [];
  let doubtful: ChosenModel | undefined;
  const candidates = flags.model === undefined ? listCandidates(scenario, survey) : [flags.model];
  for (const model of candidates) {
    try {
      refuseUnusedOptions(model, given);
      const plan = planTranslation(model, { ...optionsIn(scenario, model, survey), ...given }, survey, flags.key);
      const doubts = tryTranslation(plan, read());
      const chosen = { plan, notes: [describePlan(plan), ...doubts.map((doubt) => `warning: ${doubt}.`)] };
      if (doubts.length === 0) return chosen;
      doubtful ??= chosen;
    } catch (error) {
      if (!(error instanceof ModelRefused || error instanceof HistoryRefused)) throw error;
      refusals.push(`as ${model}, ${error.message}`);
    }
  }
  if (doubtful !== undefined) return doubtful;

  if (flags.model !== undefined) throw new ModelRefused(refusals[0]);
  const advice = candidates.length === 1 ? refusals[0] : 'name one with --model to see why';
  if (flags.with !== undefined || flags.key !== undefined) throw new ModelRefused(`no model fits its calls: ${advice}`);
  const plan = planTranslation('calls', {}, survey, undefined);
  return { plan, notes: [`The calls are exported as they are, because no model fits them: ${advice}.`] };
}

function surveyCalls(scenario: StoredScenario, observations: Iterable<SeenObservation>): Survey {
  const fields = new Map<string, Set<string>>();
  const transactions = new Set<string>();
  for (const observation of observations) {
    const input = inputOfCall(observation);
    if (input === undefined) continue;
    const name = String(observation.data['name']);
    fields.set(name, new Set([...(fields.get(name) ?? []), ...Object.keys(input)]));
    if (parseTransaction(input) !== undefined) transactions.add(name);
  }

  const isChecked = (type: DataType): boolean =>
    findExpected(scenario, type === 'store' ? 'read-your-writes' : type) !== undefined;
  return { fields, transactions, checkedTypes: new Set([...dataTypes.values()].filter(isChecked)) };
}

function parseOptions(pairs: readonly string[]): TranslationOptions {
  const entries = pairs.map((pair): [string, unknown] => {
    const [, name = '', text = ''] = /^(\w+)=(.*)$/su.exec(pair) ?? [];
    if (operationOptions.includes(name)) return [name, text.split(',')];
    if (fieldOptions.includes(name)) return [name, text === 'null' ? null : text];
    if (valueOptions.includes(name)) return [name, text === '' ? text : parseText(text)];
    const names = [...operationOptions, ...fieldOptions, ...valueOptions].join(', ');
    throw new ModelRefused(`--with ${pair}: expected NAME=VALUE, where NAME is one of ${names}`);
  });
  return Object.fromEntries(entries);
}

function refuseUnusedOptions(model: JepsenModel, given: TranslationOptions): void {
  const type = dataTypes.get(model);
  const special = { store: ['from', 'to', 'initial'], counter: ['initial'], queue: ['empty'], set: [] };
  const used = new Set(type === undefined ? [] : [...verbsOf(type), 'key', 'value', 'result', ...special[type]]);
  const unused = Object.keys(given).find((name) => name !== 'ignore' && !used.has(name));
  if (unused !== undefined) throw new ModelRefused(`--with ${unused} has no meaning: leave it out`);
}

/** `with` of a ready property that the scenario expects; undefined if it does not expect it. */
function findExpected({ expect }: StoredScenario, phrase: string): object | undefined {
  for (const line of expect) {
    if ('phrase' in line && [phrase, builtInName(phrase)].includes(line.phrase)) return line.with ?? {};
  }
  return undefined;
}

function listCandidates(scenario: StoredScenario, { fields, transactions }: Survey): JepsenModel[] {
  const all = [...dataTypes.keys()];
  if (transactions.size > 0) return all.filter(isElleModel);
  const expected = all.filter((model) => findExpected(scenario, model) !== undefined);
  if (expected.length > 0) return expected;
  return fields.has('append') ? ['list-append'] : all;
}

/** The scenario's own mapping for a model, without the operations that the run never called. */
function optionsIn(scenario: StoredScenario, model: JepsenModel, { fields }: Survey): TranslationOptions {
  const type = dataTypes.get(model);
  if (type === undefined) return {};
  const ofStore = type === 'store' && 'linearizable' in scenario ? scenario.linearizable : undefined;
  const written = ofStore ?? findExpected(scenario, type) ?? findExpected(scenario, 'read-your-writes');
  if (!isRecord(written)) return {};

  const entries = Object.entries(written).map(([name, value]): [string, unknown] => [
    name,
    operationOptions.includes(name) ? [value].flat().filter((one) => fields.has(String(one))) : value,
  ]);
  return { ...(written['model'] === 'register' && { key: null }), ...Object.fromEntries(entries) };
}

function planTranslation(
  model: JepsenModel,
  options: TranslationOptions,
  survey: Survey,
  key: string | undefined,
): TranslationPlan {
  const type = dataTypes.get(model);
  const transactions = isElleModel(model) ? survey.transactions : new Set<string>();
  // A trace does not say which operations only read. A scenario with a ready property has had that checked.
  const signatures = new Map(
    [...survey.fields]
      .filter(([name]) => !transactions.has(name))
      .map(([name, fields]) => [name, { fields: [...fields], changes: !survey.checkedTypes.has(type) }]),
  );
  const isPartial = transactions.size > 0;
  const mapping =
    type === undefined ? noMapping : mapOperations({ type, options, signatures, isPartial, spell: spellFlag });

  if (key !== undefined && (isElleModel(model) || mapping.keyField === undefined)) {
    throw new ModelRefused('--key needs calls with keys, and one of the models cas-register, set, counter and queue');
  }
  return { model, mapping, options, transactions, key };
}

/** Translates all calls without writing them, and gives the doubts about the result. Throws `HistoryRefused`. */
function tryTranslation(plan: TranslationPlan, observations: Iterable<SeenObservation>): string[] {
  const translation = new Translation(plan);
  const pending = new Map<unknown, Invocation>();
  let hasCalls = false;
  for (const observation of observations) {
    const { call, name, outcome, result = null } = observation.data;
    const input = inputOfCall(observation);
    const invocation = input && translation.invoke(String(name), input);
    if (invocation !== undefined) {
      pending.set(call, invocation);
      hasCalls = true;
    } else if (observation.kind === 'world-operation-ended') {
      if (outcome === 'answered') pending.get(call)?.complete(fromPlain(result));
      pending.delete(call);
    }
  }

  if (!hasCalls) {
    throw new HistoryRefused(plan.key === undefined ? 'no call is left' : `no call has the key ${plan.key}`);
  }
  return [...translation.doubts];
}

function describePlan({ model, mapping, key }: TranslationPlan): string {
  const hasPairs = !isElleModel(model) && mapping.keyField !== undefined && key === undefined;
  const pairs = hasPairs ? ' Each value is [KEY VALUE]; --key KEY exports one key without that.' : '';
  return `The history is written for the model ${model}.${pairs}`;
}
