/** Runs that a test writes job by job, so that the laws judge them without a simulation. */
import { LawJudge } from '../../../../../src/protocols/learning/own-roles/laws/judge.ts';
import {
  jobNoteKind,
  savedNoteKind,
  wiringNoteKind,
} from '../../../../../src/protocols/learning/own-roles/laws/notes.ts';
import { observed } from '../../../../support/simulations/observations.ts';

export const server = 'server-00';
export const devices = ['device-00', 'device-01'];
export const firstWeights = 'first';

export const makeProtocol = (declarations = {}) => ({ learners: 'device', ...declarations });

export const makeSetting = (parts = {}) => ({
  section: {},
  honestNodes: new Map([
    ['server', [server]],
    ['device', devices],
  ]),
  hasAdversaries: false,
  isLive: false,
  rolesWithTimers: new Set(),
  disturbances: new Map(),
  stated: new Set(),
  ...parts,
});

/** Each method that writes a job returns the names of its results. Equal jobs have equal results. */
export class WrittenRun {
  observations = [];
  adversaries = new Set();
  #names = new Map();
  #restarts = 0;

  #name(...sources) {
    const key = JSON.stringify(sources);
    if (!this.#names.has(key)) this.#names.set(key, `value ${this.#names.size}`);
    return this.#names.get(key);
  }

  note(node, kind, data = {}) {
    this.observations.push(observed(this.observations.length + 1, node, kind, data, !this.adversaries.has(node)));
  }

  #writeJob(node, done, { takes = [], ...wiring }, jobNote) {
    const inputs = takes.map(([slot, bytes, counts = {}]) => [slot, bytes, null, counts]);
    this.note(node, wiringNoteKind, {
      firstWeights,
      tag: '',
      isOwn: false,
      settings: [],
      gives: [],
      takes: inputs,
      ...wiring,
    });
    if (jobNote !== undefined) this.note(node, jobNoteKind, jobNote);
    this.note(node, 'job-done', { made: [], ...done });
  }

  train(node, round, weights, { rows = 10, rate = 0.1 } = {}) {
    const name = this.#name(node, round, weights);
    const made = [{ name, terms: [], isTrained: true }];
    this.#writeJob(
      node,
      { job: 'train', round, made },
      { takes: [['weights', weights]] },
      { of: 'training', rows, rate },
    );
    return name;
  }

  /** A merge at the server. A part is an update with its factor and its sender. `robustRows` makes the rule robust. */
  merge(round, weights, parts, robustRows) {
    const [aggregate, model] = [this.#name(round, parts), this.#name(round, parts, weights)];
    const made = [
      { name: aggregate, terms: parts, isTrained: false },
      { name: model, terms: [weights, aggregate].map((name) => [name, 1, null]), isTrained: false },
    ];
    this.#writeJob(server, { job: 'merge', round, made }, {}, robustRows && { of: 'robustMerge', rows: robustRows });
    return model;
  }

  /** `factors` has the factor of each term by its name. */
  sum(node, round, factors) {
    const name = this.#name(node, round, factors);
    const terms = Object.entries(factors).map((term) => [...term, null]);
    this.#writeJob(node, { job: 'sum', round, made: [{ name, terms, isTrained: false }] }, {});
    return name;
  }

  /** The server's own job `stepped`. An input is its slot, its name, and the counts beside it. */
  step(round, takes, settings = []) {
    const gives = ['weights', 'momentum'].map((slot) => [slot, this.#name(slot, round, takes)]);
    this.#writeJob(server, { job: 'stepped', round }, { isOwn: true, takes, gives, settings });
    return Object.fromEntries(gives);
  }

  /** A learner's own job `fitted`, which trains on its rows. */
  fit(node, round, weights, results) {
    const wiring = {
      isOwn: true,
      takes: [['weights', weights]],
      gives: Object.entries(results),
      settings: [['on', 'train']],
    };
    this.#writeJob(node, { job: 'fitted', round }, wiring, { of: 'training', rows: 10, rate: 0.1 });
  }

  deliver(round, model, { node = server, isSaved = true, isPersonal = false } = {}) {
    const note = { of: 'delivery', model, name: '', isPersonal };
    this.#writeJob(node, { job: 'deliver', round }, { takes: [['model', model]] }, note);
    if (isSaved) this.note(node, savedNoteKind, { round });
    return model;
  }

  /** Trains at each device whose factor is not 0, and returns the parts of a merge. */
  trainAll(round, weights, factors = [0.5, 0.5], rows = []) {
    return factors.flatMap((factor, place) =>
      factor === 0 ? [] : [[this.train(devices[place], round, weights, { rows: rows[place] }), factor, devices[place]]],
    );
  }

  /** Writes a whole round for each list of factors, and returns the models by their rounds. */
  writeRounds(factorsByRound, rows) {
    const models = [firstWeights];
    for (const factors of factorsByRound) {
      const [round, weights] = [models.length, models.at(-1)];
      models.push(this.deliver(round, this.merge(round, weights, this.trainAll(round, weights, factors, rows))));
    }
    return models;
  }

  restart(node) {
    this.#restarts += 1;
    this.note(node, 'world-killed');
    this.note(node, 'world-restored', { incarnation: this.#restarts });
  }

  end(complete = true) {
    this.note('', 'world-run-ended', { complete });
  }

  judge(declarations, setting) {
    const judge = new LawJudge(makeProtocol(declarations), makeSetting(setting));
    return { judge, checks: this.observations.flatMap((observation) => judge.observe(observation)) };
  }

  /** What each check of a law says: `supports`, `tolerates` or `breaks`. */
  listVerdicts(law, declarations, setting) {
    const checks = this.judge(declarations, setting).checks.filter((check) => check.law === law);
    return checks.map(({ supportsLaw, violation }) => {
      if (violation !== undefined) return 'breaks';
      return supportsLaw ? 'supports' : 'tolerates';
    });
  }

  listViolations(law, declarations, setting) {
    return this.judge(declarations, setting).checks.flatMap((check) =>
      check.law === law ? (check.violation ?? []) : [],
    );
  }
}

/** The factors of this many rounds in which both devices count half. */
export const evenRounds = (count) => Array.from({ length: count }, () => [0.5, 0.5]);
