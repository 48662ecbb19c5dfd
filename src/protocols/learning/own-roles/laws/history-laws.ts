/**
 * The laws (catalogue.ts) about the successive models of one node: each model continues from the previous model, also
 * after a restart.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { tolerance } from '../value-choice.ts';
import { checkLaw, type LawCheck } from './catalogue.ts';
import { describeTraining, factorOf, type Combinations, type KnownVector, type Training } from './combinations.ts';

/** A model that an honest node has delivered, or from which it has trained. */
export interface UsedModel {
  readonly node: NodeId;
  readonly role: string;
  readonly round: number;
  readonly model: KnownVector;
}

/** A delivery. `name` tells the models of one node apart. */
export interface Delivery extends UsedModel {
  readonly name: string;
  readonly isPersonal: boolean;
  readonly incarnation: number;
  readonly observation: Observation;
}

/**
 * The most model names that a node's history keeps, the most rounds for each name, and the most models for each round.
 */
const historyMax = 64;

/** A training with a smaller factor may be lost to rounding, as when gossip has diluted it. */
const realFactorMin = 1e-4;

/** An earlier delivery. It holds only its model's id, so that the model can be forgotten. */
type PastDelivery = { readonly model: number; readonly observation: Observation };

/** What one node has delivered. */
class NodeHistory {
  /** By the name of the model and then by round. A round that was repeated may have several models. */
  readonly deliveries = new Map<string, Map<number, PastDelivery[]>>();
  /** The rounds for which a model has reached the disk. A crash may legitimately lose the other rounds. */
  readonly savedRounds = new Set<number>();
  /** By the name of the model, the incarnation of its latest delivery. */
  readonly incarnations = new Map<string, number>();
}

function keepLatest<Key>(entries: Map<Key, unknown> | Set<Key>): void {
  if (entries.size > historyMax) entries.delete(entries.keys().next().value!);
}

/** Judges the models of one run. */
export class HistoryLaws {
  readonly #combinations: Combinations;
  readonly #nodes = new Map<NodeId, NodeHistory>();
  /** For each vector, by node and model name: the lowest round for which that node has delivered the vector. */
  readonly #firstRounds = new WeakMap<KnownVector, Map<string, number>>();

  constructor(combinations: Combinations) {
    this.#combinations = combinations;
  }

  noteSaved(node: NodeId, round: number): void {
    const { savedRounds } = this.#findHistory(node);
    keepLatest(savedRounds.add(round));
  }

  #findHistory(node: NodeId): NodeHistory {
    if (!this.#nodes.has(node)) this.#nodes.set(node, new NodeHistory());
    return this.#nodes.get(node)!;
  }

  /** The lowest round for which a node has delivered a vector under this name; undefined if it never has. */
  findRound(vector: KnownVector, { node, name }: Pick<Delivery, 'node' | 'name'>): number | undefined {
    return this.#firstRounds.get(vector)?.get(`${node} ${name}`);
  }

  /** The latest model in the history of a delivery that its node has delivered before, or else the first weights. */
  findPredecessor(delivery: Delivery): KnownVector | undefined {
    return this.#combinations.findInHistory(
      delivery.model,
      (vector) => vector.role === '' || this.findRound(vector, delivery) !== undefined,
    );
  }

  /**
   * Whether a delivery only repeats an earlier delivery, as at a restart. If so, this records the node's incarnation.
   */
  noteRepeat({ node, name, round, model, incarnation }: Delivery): boolean {
    const { deliveries, incarnations } = this.#findHistory(node);
    const isRepeat =
      deliveries
        .get(name)
        ?.get(round)
        ?.some((earlier) => earlier.model === model.id) ?? false;
    if (isRepeat) incarnations.set(name, incarnation);
    return isRepeat;
  }

  /** Judges a delivery that is no repeat, and remembers it. */
  judgeDelivery(delivery: Delivery): LawCheck[] {
    const checks = [...this.#checkWhole(delivery), ...this.#checkForward(delivery)];
    const { node, name, round, incarnation } = delivery;
    const { incarnations } = this.#findHistory(node);
    // An earlier model that a node delivers first after a restart comes from its disk, and must be the model of its
    // round.
    const isRestored =
      incarnation > (incarnations.get(name) ?? incarnation) && this.findRound(delivery.model, delivery) !== undefined;
    checks.push(...this.#checkDescent('descent', delivery, { name, roundMax: isRestored ? round : round - 1 }));
    keepLatest(incarnations.set(name, incarnation));
    this.#remember(delivery);
    return checks;
  }

  /** Judges the weights from which a learner has trained, if that learner delivers models too. */
  judgeTraining(training: UsedModel): LawCheck[] {
    const [name, ...otherNames] = this.#findHistory(training.node).deliveries.keys();
    if (name === undefined || otherNames.length > 0) return [];
    return this.#checkDescent('resume', training, { name, roundMax: training.round - 1 });
  }

  #remember(delivery: Delivery): void {
    const { node, name, round, model, observation } = delivery;
    const { deliveries } = this.#findHistory(node);
    const byRound = deliveries.get(name) ?? new Map<number, PastDelivery[]>();
    const otherDeliveries = (byRound.get(round) ?? []).slice(1 - historyMax);
    deliveries.set(name, byRound.set(round, [...otherDeliveries, { model: model.id, observation }]));
    keepLatest(byRound);
    keepLatest(deliveries);

    const lowestRound = Math.min(round, this.findRound(model, delivery) ?? round);
    this.#firstRounds.set(
      model,
      (this.#firstRounds.get(model) ?? new Map<string, number>()).set(`${node} ${name}`, lowestRound),
    );
  }

  #checkWhole({ role, round, model }: Delivery): LawCheck[] {
    if (model.role === '') return [];
    const sentence = `the model of round ${round} is made of models whose factors add up to ${model.start.toFixed(3)}`;
    return [checkLaw('whole', role, Math.abs(model.start - 1) < tolerance ? undefined : sentence)];
  }

  /**
   * Checks that rounds move forward. A personal model is exempt: its round is the server's, and the server may repeat a
   * round.
   */
  #checkForward(delivery: Delivery): LawCheck[] {
    const { node, role, round, model, isPersonal } = delivery;
    const predecessor = this.findPredecessor(delivery);
    if (isPersonal || predecessor === undefined || predecessor.role === '') return [];
    if (this.#listForeign(delivery, predecessor).some((vector) => vector.role === role)) return [];

    const predecessorRound = this.findRound(predecessor, delivery)!;
    // A node may amend the model of a round, but a training from that model belongs to the next round.
    const isTrainedOn = this.#combinations
      .listTrainings(model, predecessor)
      .some(({ bases }) => bases.includes(predecessor.id));
    const isForward = isTrainedOn ? predecessorRound < round : predecessorRound <= round;
    const what = predecessor === model ? 'its model' : 'a model that goes on from that';
    const sentence = `${node} delivers ${what} of round ${predecessorRound} as round ${round}`;
    return [checkLaw('forward', role, isForward ? undefined : sentence)];
  }

  /** The vectors of other nodes in the history of a model, back to `end`. */
  #listForeign({ node, model }: UsedModel, end: KnownVector | undefined): KnownVector[] {
    const history = this.#combinations.listHistory(model, (vector) => vector === end);
    return history.filter((vector) => vector !== end && vector.role !== '' && vector.node !== node);
  }

  /**
   * Compares a model with the models of the node's latest saved round up to `roundMax`. A node that has gone back to a
   * checkpoint repeats the later rounds, and so keeps this law.
   */
  #checkDescent(
    law: 'descent' | 'resume',
    usedModel: UsedModel,
    { name, roundMax }: { readonly name: string; readonly roundMax: number },
  ): LawCheck[] {
    const { node, role, round, model } = usedModel;
    const { deliveries, savedRounds } = this.#findHistory(node);
    const byRound = deliveries.get(name) ?? new Map<number, PastDelivery[]>();
    const savedRound = Math.max(
      0,
      ...[...byRound.keys()].filter((pastRound) => pastRound <= roundMax && savedRounds.has(pastRound)),
    );
    const pastDeliveries = byRound.get(savedRound) ?? [];
    const savedModels = pastDeliveries
      .flatMap((delivery) => this.#combinations.find(delivery.model) ?? [])
      .filter((vector) => vector.role !== '');
    // An untrained model has nothing to lose, and a forgotten model cannot be compared.
    if (savedRound === 0 || savedModels.length < pastDeliveries.length) return [];

    const ownAncestor = this.#combinations.findInHistory(
      model,
      (ancestor) => (this.findRound(ancestor, { node, name }) ?? Infinity) <= savedRound,
    );
    const foreignVectors = this.#listForeign(usedModel, ownAncestor);
    // A peer or a replica may give up its own model for a rival's model that is at least as advanced.
    if (foreignVectors.some((vector) => vector.role === role && vector.round >= savedRound)) return [];

    // A model that is made anew from a server's model holds the node's earlier work only if that work was on time.
    const isOwnLine = foreignVectors.every((vector) => vector.role === role);
    const lostTrainings = savedModels.map((savedModel) => this.#findLost(savedModel, model));
    if (lostTrainings.includes(undefined)) return [{ law, role, supportsLaw: isOwnLine }];

    const subject = law === 'descent' ? `the model of round ${round} at ${node}` : `${node} trains round ${round} from`;
    const verb = law === 'descent' ? 'lacks' : 'a model that lacks';
    const sentence = `${subject} ${verb} ${describeTraining(lostTrainings.at(-1)!)}, which ${node} had saved with round ${savedRound}`;
    return [checkLaw(law, role, sentence, pastDeliveries.at(-1)!.observation)];
  }

  /** The latest training that has a significant factor in `before`, and no part in `after`. */
  #findLost(before: KnownVector, after: KnownVector): Training | undefined {
    return this.#combinations
      .listTrainings(before, after)
      .findLast(({ id }) => Math.abs(factorOf(before, id)) > realFactorMin);
  }
}
