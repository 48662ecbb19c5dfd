/** An attack as a scenario: one fault `intrude`, whose steps hold recipes over the frames that came before. */
import { intruderFinishes } from '../../authoring/protocols/security.ts';
import type { Recipe } from '../../crypto/recipes.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeStep } from '../actors/node-steps.ts';
import { CheckRefused } from '../actors/refused.ts';
import { countsOf, inline, refuseUnrepeatable, rolesOf, textOf } from '../actors/scenario.ts';
import type { CheckedState } from '../actors/state-layout.ts';
import type { ModelPath, ScenarioText } from '../model.ts';
import { keyOf, type Hearsay } from './hearsay.ts';
import type { IntrudedStates, IntruderAction } from './states.ts';
import { textOfAction } from './story.ts';
import type { IntrudedSystem } from './system.ts';

type Attack = ModelPath<CheckedState, IntruderAction>;

/** A longer recipe gets a name. */
const inlineLettersMax = 36;

/** The steps of the fault, as lines of YAML. */
class Script {
  readonly lines: string[] = [];
  readonly #states: IntrudedStates;
  readonly #counts = new Map<string, number>();
  readonly #frameNames = new Map<number, string>();
  readonly #recipeNames = new Map<string, string>();
  readonly #texts = new Map<Recipe, string>();

  constructor(states: IntrudedStates, { first, firstIndex, steps }: Attack) {
    this.#states = states;
    for (const node of states.intruder.insiders) this.#write({ leak: node });
    for (const birth of states.births[firstIndex]!) this.#hear(birth);
    this.#learn(first, undefined);
    let before = first;
    for (const { action, state } of steps) {
      this.lines.push(`# ${textOfAction(states, action).replaceAll(/\s/gu, ' ')}`);
      this.#act(action, states.hearsay(before));
      this.#learn(state, before);
      before = state;
    }
  }

  #write(step: ValueMap): void {
    this.lines.push(`- ${inline(step)}`);
  }

  #count(what: string): number {
    return this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1).get(what)!;
  }

  #act(action: IntruderAction, hearsay: Hearsay): void {
    const { ids } = this.#states;
    if (action.kind === 'leak') {
      this.#write({ leak: ids[action.node]! });
      return;
    }
    if (action.kind !== 'inject') {
      throw new CheckRefused(`an intruder cannot arrange that ${textOfAction(this.#states, action)}`);
    }
    const { delivery } = action;
    const original = hearsay.frames.find(({ key }) => key === delivery.key);
    const { kind, ...fields } = delivery.message;
    const route = { from: ids[delivery.from]!, to: ids[delivery.node]! };
    if (original === undefined) {
      this.#write({ send: kind, ...route, with: Object.fromEntries(this.#fields(fields, '', hearsay)) });
    } else this.#write({ pass: this.#frameNames.get(original.number)!, ...route });
    this.#hear(delivery);
  }

  #hear(step: NodeStep): void {
    const { actors, ids } = this.#states;
    refuseUnrepeatable(actors, step, undefined);
    for (const { frame } of step.sends) {
      const {
        from,
        to,
        message: { kind },
      } = actors.frames.frameOf(frame);
      const name = `${kind.toLowerCase()}-${this.#count(kind.toLowerCase())}`;
      this.#frameNames.set(frame, name);
      this.#write({ hear: kind, from: ids[from]!, to: ids[to]!, as: name });
    }
  }

  #learn(state: CheckedState, before: CheckedState | undefined): void {
    const { knowledge } = this.#states.hearsay(state);
    for (const { term } of this.#states.learned(state, before)) {
      this.#write({ learn: this.#text(knowledge.recipeFor(term)!) });
    }
  }

  /** A plain value is copied from a frame where possible: it may depend on keys, which differ in a run. */
  #fields(fields: ValueMap, prefix: string, hearsay: Hearsay): [string, Value][] {
    const { terms } = this.#states;
    const heard = hearsay.frames.flatMap((frame) => frame.fields);
    return Object.entries(fields).flatMap(([name, value]): [string, Value][] => {
      const recipe =
        value instanceof Uint8Array
          ? hearsay.knowledge.recipeFor(terms.read(value))
          : heard.find((field) => field.name === name && field.key === keyOf(value))?.recipe;
      if (recipe !== undefined) return [[prefix + name, this.#text(recipe)]];
      const isMap =
        typeof value === 'object' && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;
      return isMap ? this.#fields(value as ValueMap, `${prefix}${name}.`, hearsay) : [[prefix + name, { value }]];
    });
  }

  #text(recipe: Recipe): string {
    if (typeof recipe === 'string') {
      return recipe.replace(/^@(\d+)/u, (_, frame: string) => this.#frameNames.get(Number(frame))!);
    }
    const text =
      this.#texts.get(recipe) ?? `${recipe.call}(${recipe.inputs.map((input) => this.#text(input)).join(', ')})`;
    this.#texts.set(recipe, text);
    if (text.length > inlineLettersMax && !this.#recipeNames.has(text)) {
      const name = `${recipe.call}-${this.#count(recipe.call)}`;
      this.#recipeNames.set(text, name);
      this.#write({ let: name, be: text });
    }
    return this.#recipeNames.get(text) ?? text;
  }
}

/** A scenario needs a `sometimes`, and knows only those of its roles. */
function sometimesOf({ actors, staticKeys }: IntrudedStates): string {
  const owners = actors.system.nodes.flatMap(({ role }) => [role, ...role.protocols]);
  if (owners.some(({ phrases = [] }) => phrases.some(({ name }) => name === intruderFinishes.name))) {
    return intruderFinishes.name;
  }
  if (staticKeys.some((key) => key !== undefined)) return 'key-owned';
  throw new CheckRefused('a scenario needs a `sometimes`: add intruderFinishes to `properties` of a role');
}

export function scenarioOfAttack(
  states: IntrudedStates,
  { scenario }: IntrudedSystem,
  path: Attack,
  property: string,
  modelImport: string,
): ScenarioText {
  const { actors } = states;
  if (scenario === undefined) {
    return { refused: 'the model does not say how to write its nodes as a scenario (IntrudedSystem.scenario)' };
  }
  const kind = actors.promises.properties.find(({ name }) => name === property)?.kind;
  if (kind !== undefined && kind !== 'always') {
    return { refused: `"${property}" is not an always expectation: no single run violates it` };
  }
  try {
    const steps = new Script(states, path).lines.map((line) => `      ${line}\n`).join('');
    const roles = rolesOf(actors, scenario, modelImport);
    const head = textOf({
      name: `${scenario.name}-attack`,
      about: `An attack on "${property}", found by orrery check.`,
      seed: 1,
      ...(Object.keys(roles).length === 0 ? {} : { roles }),
      nodes: countsOf(actors),
      ...scenario.sections,
      start: { stagger: '0us' },
      expect: [...(kind === undefined ? [] : [{ always: property }]), { sometimes: sometimesOf(states) }],
    });
    return { files: new Map([['scenario.yaml', `${head}faults:\n  - id: intruder\n    intrude:\n${steps}`]]) };
  } catch (error) {
    if (error instanceof CheckRefused) return { refused: error.message };
    throw error;
  }
}
