/**
 * The states and actions of a system under attack. A state is that of actors/actor-model with empty inboxes, and four
 * more words: the set of heard frames, the nodes whose keys have leaked, and the messages and refusals that are left.
 */
import { recipeOf } from '../../crypto/recipes.ts';
import type { Given } from '../../crypto/symbolic/knowledge.ts';
import type { Term, Terms } from '../../crypto/symbolic/terms.ts';
import { ActorSystem } from '../actors/actor-model.ts';
import type { NodeMove } from '../actors/moves.ts';
import { FrameTable } from '../actors/network.ts';
import type { NodeStep } from '../actors/node-steps.ts';
import { PairMemory } from '../actors/pair-memory.ts';
import { CheckRefused } from '../actors/refused.ts';
import type { CheckedState } from '../actors/state-layout.ts';
import type { CheckedSystem } from '../actors/system.ts';
import { Deliveries, withSavesAnswered, type Delivery } from './deliveries.ts';
import { Hearsay, heardFrame, type HeardFrame } from './hearsay.ts';
import { product } from './shapes.ts';
import { withDefaults, type IntrudedSystem, type Intruder } from './system.ts';

export type IntruderAction =
  | { readonly kind: 'inject'; readonly delivery: Delivery; readonly heard: readonly HeardFrame[] }
  | { readonly kind: 'leak'; readonly node: number }
  | NodeMove;

export interface Secret {
  readonly node: number;
  readonly name: string;
  readonly term: Term;
}

/** Knowledge is large and quick to compute again. */
const hearsaysMax = 8_192;

export class IntrudedStates {
  readonly actors: ActorSystem;
  readonly intruder: Required<Intruder>;
  readonly terms: Terms;
  readonly ids: readonly string[];
  readonly width: number;
  /** For each initial state, the first step of each node. */
  readonly births: readonly (readonly NodeStep[])[];
  /** By node: the public key that it observes as `key-owned` when it starts. */
  readonly staticKeys: readonly (Term | undefined)[];
  readonly #at: Readonly<Record<'heard' | 'leaked' | 'messages' | 'refusals', number>>;
  readonly #honest: readonly number[];
  readonly #deliveries: readonly Deliveries[];
  readonly #frames: HeardFrame[] = [];
  readonly #hearsays = new Map<number, Hearsay>();
  readonly #secrets = new PairMemory<readonly Secret[]>();

  constructor({ intruder, scenario: _scenario, ...declared }: IntrudedSystem) {
    const system: CheckedSystem = {
      ...declared,
      network: 'unordered-duplicating',
      budgets: { firings: 0, ...declared.budgets },
    };
    const actors = new ActorSystem(system, new FrameTable(system, true));
    actors.promises.watch('key-owned', 'agreement-claimed');
    const { width } = actors.layout;
    this.actors = actors;
    this.intruder = withDefaults(intruder);
    this.terms = actors.primitives.terms;
    this.ids = system.nodes.map(({ id }) => id);
    this.#at = { heard: width, leaked: width + 1, messages: width + 2, refusals: width + 3 };
    this.width = width + 4;
    this.#honest = [...this.ids.keys()].filter((place) => !this.intruder.insiders.includes(this.ids[place]!));
    this.#deliveries = this.ids.map((_id, place) => new Deliveries(actors, place, this.intruder.refusals > 0));
    this.births = product(actors.nodes.map((node) => node.births().flatMap((birth) => withSavesAnswered(node, birth))));
    this.staticKeys = this.births[0]!.map((birth, place) => this.#staticKey(birth, place));
  }

  #staticKey({ observations }: NodeStep, place: number): Term | undefined {
    const [owned, ...more] = observations
      .map((one) => this.actors.promises.observationOf(one))
      .filter(({ kind }) => kind === 'key-owned');
    if (owned === undefined) return undefined;
    if (more.some(({ data }) => data['key'] !== owned.data['key'])) {
      throw new CheckRefused(
        `${this.ids[place]} owns several keys, and only one could leak: observe one, and derive the others from it`,
      );
    }
    const key = this.terms.readHex(String(owned.data['key']));
    if (key?.is === 'publicKey' || key?.is === 'verifyingKey') return key;
    throw new CheckRefused(
      `${this.ids[place]} observes "key-owned" without a key: give ownKey an act's public key, in hexadecimal`,
    );
  }

  first(): readonly CheckedState[] {
    const { layout, promises, frames } = this.actors;
    const isKey = (number: number): boolean => promises.observationOf(number).kind === 'key-owned';
    return this.births.map((births) => {
      const state = new Int32Array(this.width);
      state.set(layout.empty(promises.first()));
      state[this.#at.messages] = this.intruder.messages;
      state[this.#at.refusals] = this.intruder.refusals;
      // Keys come first, because a node may make a claim about another one as it starts.
      this.actors.observe(
        state,
        births.flatMap(({ observations }) => observations.filter(isKey)),
      );
      for (const id of this.intruder.insiders) this.#leak(state, frames.placeOf(id));
      for (const [place, birth] of births.entries()) {
        this.#carry(state, place, { ...birth, observations: birth.observations.filter((number) => !isKey(number)) });
      }
      this.#tellLearned(state, undefined);
      return state;
    });
  }

  actions(state: CheckedState): readonly IntruderAction[] {
    const { leaks, leakTime } = this.intruder;
    const safe = this.#honest.filter((place) => !this.hasLeaked(state, place));
    const leaked = this.#honest.length - safe.length;
    const leaking = leaked < leaks ? safe.filter((place) => this.staticKeys[place] !== undefined) : [];
    const active = leaked > 0 && leakTime === 'afterwards' ? [] : this.#honest;
    return [
      ...active.flatMap((place) => [...this.#injections(state, place), ...this.#ownMoves(state, place)]),
      ...leaking.map((node): IntruderAction => ({ kind: 'leak', node })),
    ];
  }

  #injections(state: CheckedState, place: number): IntruderAction[] {
    if (this.messagesLeft(state) === 0) return [];
    const hearsay = this.hearsay(state);
    return this.#deliveries[place]!.to(state[place]!, hearsay)
      .filter(({ isRefusal }) => !isRefusal || state[this.#at.refusals]! > 0)
      .map((delivery) => ({ kind: 'inject', delivery, heard: hearsay.frames }));
  }

  #ownMoves(state: CheckedState, place: number): NodeMove[] {
    const node = this.actors.nodes[place]!;
    return node
      .own(state[place]!)
      .filter(({ cost }) => cost === undefined || this.actors.layout.budgetOf(state, cost) > 0)
      .flatMap((move) => withSavesAnswered(node, move).map((step) => ({ ...move, ...step })));
  }

  next(state: CheckedState, action: IntruderAction): CheckedState {
    const after = state.slice();
    if (action.kind === 'leak') {
      this.#leak(after, action.node);
    } else if (action.kind === 'inject') {
      after[this.#at.messages]! -= 1;
      if (action.delivery.isRefusal) after[this.#at.refusals]! -= 1;
      this.#carry(after, action.delivery.node, action.delivery);
    } else {
      if (action.cost !== undefined) this.actors.layout.spend(after, action.cost);
      this.#carry(after, action.node, action);
    }
    this.#tellLearned(after, state);
    return after;
  }

  #carry(state: CheckedState, place: number, { nodeAfter, sends, observations }: NodeStep): void {
    state[place] = nodeAfter;
    for (const { frame } of sends) state[this.#at.heard] = this.actors.inboxes.with(state[this.#at.heard]!, frame);
    for (const observation of observations) this.#refuseEmptyClaim(place, nodeAfter, observation);
    this.actors.observe(state, observations);
  }

  /** No attack could violate such a claim. */
  #refuseEmptyClaim(place: number, nodeState: number, observation: number): void {
    const {
      kind,
      data: { peer, secret },
    } = this.actors.promises.observationOf(observation);
    if (kind !== 'secret-claimed' && kind !== 'agreement-claimed') return;
    const id = this.ids[place]!;
    if (!/^(?:[0-9a-f]{64})?$/u.test(String(peer))) {
      throw new CheckRefused(
        `${id} observes "${kind}" with the peer "${String(peer)}", which is not a key: give its key in hexadecimal`,
      );
    }
    if (kind !== 'secret-claimed' || this.#secretsOf(place, nodeState).some(({ name }) => name === secret)) return;
    throw new CheckRefused(
      `${id} claims the secret "${String(secret)}", which none of its acts has marked: give markSecret that name`,
    );
  }

  #leak(state: CheckedState, place: number): void {
    state[this.#at.leaked]! |= 1 << place;
    this.actors.observe(state, this.actors.nodes[place]!.steps.told('world-key-leaked', { node: this.ids[place]! }));
  }

  #tellLearned(state: CheckedState, before: CheckedState | undefined): void {
    for (const { node, name } of this.learned(state, before)) {
      this.actors.observe(
        state,
        this.actors.nodes[node]!.steps.told('world-intruder-learned', { node: this.ids[node]!, secret: name }),
      );
    }
  }

  /** The marked secrets that the intruder can compute in `state` and could not `before`, each name once. */
  learned(state: CheckedState, before?: CheckedState): readonly Secret[] {
    const known = this.#honest
      .flatMap((place) => this.#secretsOf(place, state[place]!))
      .filter(({ term }) => this.hearsay(state).knowledge.has(term));
    const all = [...(before === undefined || known.length === 0 ? [] : this.learned(before)), ...known];
    const offset = all.length - known.length;
    return known.filter(
      ({ node, name }, at) => all.findIndex((other) => other.node === node && other.name === name) === offset + at,
    );
  }

  #secretsOf(node: number, number: number): readonly Secret[] {
    return this.#secrets.of(node, number, () =>
      (this.actors.nodes[node]!.states.stateOf(number).vault?.marked ?? []).map(({ name, bytes }) => ({
        node,
        name,
        term: this.terms.read(bytes),
      })),
    );
  }

  hasLeaked(state: CheckedState, place: number): boolean {
    return ((state[this.#at.leaked]! >> place) & 1) === 1;
  }

  messagesLeft(state: CheckedState): number {
    return state[this.#at.messages]!;
  }

  hearsay(state: CheckedState): Hearsay {
    const heard = state[this.#at.heard]!;
    const id = heard * (1 << this.ids.length) + state[this.#at.leaked]!;
    const known = this.#hearsays.get(id);
    if (known !== undefined) return known;
    const frames = this.actors.inboxes
      .framesOf(heard)
      .map((number) => (this.#frames[number] ??= heardFrame(this.terms, number, this.actors.frames.frameOf(number))));
    const keys = this.staticKeys.flatMap((key, place): Given[] => {
      if (key === undefined) return [];
      const secret: Given[] = this.hasLeaked(state, place)
        ? [[key.parts[0]!, recipeOf('secretKeyOf', this.ids[place]!)]]
        : [];
      return [[key, recipeOf('publicKeyOf', this.ids[place]!)], ...secret];
    });
    if (this.#hearsays.size === hearsaysMax) this.#hearsays.clear();
    const hearsay = new Hearsay(this.terms, this.intruder, frames, keys);
    this.#hearsays.set(id, hearsay);
    return hearsay;
  }
}
