/** The single decisions with which aggregators ask sites to evaluate and keep a model, and with which sites answer. */
import { describe, expect, it } from 'vitest';
import { siteGuards, siteLeaderHandlers } from '../../../src/actors/learning/aggregator/site-leading.ts';
import {
  announceSiteRequest,
  repeatSiteRequest,
  siteRequestHandlers,
  siteRequestOf,
} from '../../../src/actors/learning/aggregator/site-requests.ts';
import { makeRosterTree } from '../../../src/actors/learning/roster-tree.ts';
import { withSiteReport } from '../../../src/actors/learning/site-report.ts';
import {
  isSiteEvaluationTask,
  reportOngoingWork,
  siteRequestActions,
} from '../../../src/actors/learning/worker/site-requests.ts';
import { deviceFailed } from '../../../src/kernel/node/tasks.ts';

/** Runs one handler at the time 1,000, and gives the next state with all that the handler has sent and issued. */
function handle(handler, state, event = {}) {
  const step = {
    state,
    mono: 1_000,
    sent: [],
    issued: [],
    set: (changes) => (step.state = { ...step.state, ...changes }),
    send: (to, message) => step.sent.push({ to, ...message }),
    issue: (...commands) => step.issued.push(...commands),
    observe: (kind, data) => step.issued.push({ kind, data }),
  };
  handler(step, event);
  return step;
}

const [leader, member] = ['aggregator-00', 'aggregator-01'];
const weights = { blob: 'model', bytes: 4 };
const evaluate = { round: 2, purpose: 'evaluate' };
const keep = { round: 2, purpose: 'keep' };
const options = { sites: { samplesMax: 100 }, rounds: 2, resendAfter: 100, roundTimeout: 50, computingMaxUs: 500 };
const reportOf = (samples: number, loss: number) => ({ test: { samples, loss } });

describe('an aggregator', () => {
  const [first, second, suspected, leaving] = ['worker-00', 'worker-01', 'worker-02', 'worker-03'];
  const rows = [first, second, suspected, leaving].map((node) => ({
    node,
    suspected: node === suspected,
    leaving: node === leaving ? {} : null,
  }));
  const admitted = [
    { worker: first, node: first, removed: '' },
    { worker: second, node: second, removed: 'left' },
  ];
  const agreement = {
    self: member,
    leader,
    term: 3,
    members: [leader, member],
    bulletin: { version: 7, serving: [leader, member] },
  };
  const leading = { agreement: { ...agreement, self: leader, standing: 'leader' } };
  const contextOf = (more = {}, ledger = {}) => ({
    options,
    agreement,
    workers: makeRosterTree(rows),
    assignedUnder: { term: 3, version: 7 },
    ledger: { round: 2, model: weights, stopReason: null, workers: admitted, ...ledger },
    ...more,
  });
  const surveyed = (reports = {}, errand = evaluate, announcedUs = 0) => ({ survey: { errand, reports, announcedUs } });
  const evaluated = { evaluation: { round: 2 } };
  const recipientsOf = ({ sent }) => sent.map(({ to }) => to);

  it.each([
    [{}, {}, evaluate],
    [{ evaluation: { round: 1 } }, {}, evaluate],
    [evaluated, {}, keep],
    [{ stopReason: 'asked' }, { rounds: 5 }, keep],
    [evaluated, { rounds: 5 }, undefined],
    [{}, { rounds: 5, resumed: { round: 2 } }, undefined],
    [{ round: 0, stopReason: 'asked' }, {}, undefined],
    [{}, { sites: undefined }, undefined],
  ])('with the ledger %j and the options %j, asks its sites for %j', (ledger, keys, request) => {
    const context = contextOf({ options: { ...options, ...keys } }, ledger);
    expect(siteRequestOf(context)).toEqual(request);
    const { sitesMustEvaluate, evaluationIsCommitted, deliveryIsDue } = siteGuards;
    const guards = [sitesMustEvaluate, evaluationIsCommitted, deliveryIsDue].map((guard) => guard({ context }));
    expect(guards).toEqual([request === evaluate, request !== evaluate, request === keep]);
    expect(deliveryIsDue({ context: { ...context, isDelivered: true } })).toBe(false);
  });

  it('announces a request to the living sites that owe an answer to it, and repeats it only after resendAfter', () => {
    const announce = (more) => recipientsOf(handle(announceSiteRequest, contextOf(more)));
    expect(announce({})).toEqual([first, second]);
    expect(announce(surveyed({ [first]: {} }, evaluate, 900))).toEqual([second]);
    expect(announce(surveyed({ [first]: {} }, evaluate, 901))).toEqual([]);
    expect(announce(surveyed({ [first]: {} }, { ...evaluate, round: 1 }, 999))).toEqual([first, second]);
    expect(announce({ workers: makeRosterTree([]) })).toEqual([leader]);
  });

  const report = (more, from: string, message = {}) =>
    handle(siteRequestHandlers.receiveSiteReport, contextOf(more), {
      from,
      message: { ...evaluate, report: reportOf(30, 2), ...message },
    });

  it('offers the weighted pool when the last awaited site has reported, and counts an absurd report as a failure', () => {
    expect(report(surveyed(), first).sent).toEqual([]);
    const halfway = surveyed({ [first]: reportOf(10, 1) });
    const pool = { sites: 2, samples: 40, failed: 0, totals: [{ name: 'loss', sum: 70 }] };
    expect(report(halfway, second).sent).toMatchObject([
      { to: leader, ...evaluate, term: 3, version: 7, complete: true, pool },
    ]);
    expect(report({ ...halfway, ...leading }, second)).toMatchObject({
      sent: [],
      state: { pools: { [leader]: { pool } } },
    });
    expect(report(halfway, second, { report: reportOf(101, 2) }).sent).toMatchObject([
      { pool: { samples: 10, failed: 1 } },
    ]);
  });

  it('ignores a second report of a site, that of a stranger, and one for another request', () => {
    const halfway = surveyed({ [first]: reportOf(10, 1) });
    for (const [from, message] of [[first], ['worker-09'], [second, { round: 1 }], [second, keep]]) {
      expect(report(halfway, from, message).state.survey).toEqual(halfway.survey);
    }
  });

  it('gives an incomplete pool to the leader alone, who asks for it until the model is delivered', () => {
    const answer = (from, message) =>
      handle(siteRequestHandlers.answerPoolRequest, contextOf(surveyed()), { from, message }).sent;
    expect([answer(leader, evaluate), answer(first, evaluate), answer(leader, keep)]).toMatchObject([
      [{ complete: false }],
      [],
      [],
    ]);
    const repeat = (more) =>
      recipientsOf(handle(repeatSiteRequest, contextOf({ ...surveyed({}, evaluate, 999), ...more })));
    expect([leading, {}, { ...leading, isDelivered: true }].map(repeat)).toEqual([[member], [], []]);
  });

  it('sends the model only to a site that takes part, and only for the current request', () => {
    const send = (from, message, ledger = {}) =>
      handle(siteRequestHandlers.sendModelToSite, contextOf({}, ledger), { from, message }).sent;
    expect(send(first, evaluate)).toEqual([{ to: first, kind: 'EvaluationRequested', round: 2, weights }]);
    const result = { round: 2, weights, best: { round: 1 }, stopped: 'asked' };
    expect(send(first, keep, { bestModel: { round: 1 }, stopReason: 'asked' })).toMatchObject([
      { kind: 'ModelDelivered', result },
    ]);
    expect([send(first, keep), send(second, evaluate), send('worker-09', evaluate)]).toEqual([[], [], []]);
  });

  it('forgets that a site which joins again has the final model, but keeps its evaluation', () => {
    const rejoin = (errand) =>
      handle(siteRequestHandlers.forgetModelDelivery, contextOf(surveyed({ [first]: {}, [second]: {} }, errand)), {
        from: first,
      });
    expect([keep, evaluate].map((errand) => Object.keys(rejoin(errand).state.survey.reports))).toEqual([
      [second],
      [first, second],
    ]);
  });

  it("as the leader, waits for every serving member's complete pool of this term, list and request", () => {
    const offer = { ...evaluate, term: 3, version: 7, complete: true };
    function hasAll(changes, from = member) {
      const context = contextOf({ ...leading, pools: { [leader]: offer } });
      const { state } = handle(siteLeaderHandlers.receivePooledMetrics, context, {
        from,
        message: { ...offer, ...changes },
      });
      expect(first in state.pools).toBe(false);
      return siteGuards.sitesHaveReported({ context: state });
    }
    expect([hasAll({}), hasAll({}, first)]).toEqual([true, false]);
    for (const changes of [{ term: 2 }, { version: 6 }, { round: 1 }, keep, { complete: false }]) {
      expect(hasAll(changes)).toBe(false);
    }
  });

  it('gives up an evaluation for a stop only if no time-out would end it', () => {
    const givesUp = (stopReason, roundTimeout) =>
      siteGuards.sitesHaveReported({ context: contextOf({ stopReason, options: { ...options, roundTimeout } }) });
    expect([givesUp('asked', null), givesUp('asked', 50), givesUp(null, null)]).toEqual([true, false, false]);
  });

  it('waits for a computing worker within the time-out after its last word, and computingMaxUs after its first', () => {
    const event = { at: 0, mono: 1_000, dice: 0 };
    const waits = (computing, stopReason = null) =>
      siteGuards.workersStillCompute({
        event,
        context: contextOf({ stopReason, computing: { round: 2, firstUs: 501, latestUs: 951, ...computing } }),
      });
    expect([
      waits({}),
      waits({ latestUs: 950 }),
      waits({ firstUs: 500 }),
      waits({ round: 1 }),
      waits({}, 'asked'),
    ]).toEqual([true, false, false, false, false]);
  });

  it("records ongoing work only from its own workers and members, and keeps the time of a round's first word", () => {
    const record = (more, from, round = 2) =>
      handle(siteLeaderHandlers.recordOngoingWork, contextOf(more), { from, message: { round } });
    const since = (round) => ({ ...leading, computing: { round, firstUs: 5, latestUs: 6 } });
    expect(record(since(2), first).state.computing).toEqual({ round: 2, firstUs: 5, latestUs: 1_000 });
    expect(record(since(1), member).state.computing).toEqual({ round: 2, firstUs: 1_000, latestUs: 1_000 });
    expect([record(leading, 'worker-09'), record(leading, first, 1)].map(({ state }) => state.computing)).toEqual([
      undefined,
      undefined,
    ]);
    expect([first, 'worker-09'].map((from) => recipientsOf(record({}, from)))).toEqual([[leader], []]);
  });

  it('reports each evaluation once, and observes none in which all sites have failed', () => {
    const evaluation = { round: 2, sites: 1, failed: 1, means: [{ name: 'accuracy', mean: 0.75 }] };
    const reportAfter = (round, changes = {}) =>
      handle(
        siteLeaderHandlers.reportSiteEvaluation,
        contextOf({ evaluated: round, subscribers: ['client-00'] }, { evaluation: { ...evaluation, ...changes } }),
      );
    expect(reportAfter(1)).toMatchObject({
      state: { evaluated: 2 },
      sent: [{ round: 2, accuracy: 0.75 }],
      issued: [{ kind: 'round-evaluated' }],
    });
    expect(reportAfter(2)).toMatchObject({ sent: [], issued: [] });
    expect([0, 1].map((failed) => reportAfter(1, { sites: 0, failed }).issued.length)).toEqual([1, 0]);
  });
});

describe('a site', () => {
  const site = { train: weights, test: { blob: 'rows' }, samples: 40, testSamples: 10 };
  const stateOf = (more = {}) => ({
    presence: { self: 'worker-00' },
    options: { ...options, site },
    round: 2,
    weights,
    aggregator: leader,
    ...more,
  });
  const at = (phase: string, round = 2) => ({
    evaluation: { round, phase, asker: member, report: { training: { samples: 40 } } },
  });
  const announce = (more, message = evaluate) =>
    handle(siteRequestActions.answerAnnouncement, stateOf(more), { from: leader, message });
  const kindsOf = ({ sent, issued }) => [
    ...sent.map(({ kind }) => kind),
    ...issued.map(({ kind, task }) => kind ?? task),
  ];

  it.each([
    [{}, evaluate, ['ModelWanted']],
    [at('done', 1), evaluate, ['ModelWanted']],
    [at('done'), evaluate, ['SiteReported']],
    [at('computing'), evaluate, []],
    [at('done', 3), evaluate, []],
    [{ round: 3 }, evaluate, ['learning/evaluate']],
    [{ round: 3, ...at('interrupted') }, evaluate, ['learning/evaluate']],
    [{ round: 3, weights: null }, evaluate, ['ModelWanted']],
    [{ round: 4 }, evaluate, ['ModelWanted']],
    [{ wanted: { ...evaluate, untilUs: 1_001 } }, evaluate, []],
    [{ wanted: { ...evaluate, untilUs: 1_000 } }, evaluate, ['ModelWanted']],
    [{ wanted: { ...evaluate, round: 1, untilUs: 1_001 } }, evaluate, ['ModelWanted']],
    [{ wanted: { ...evaluate, untilUs: 1_001 } }, keep, ['ModelWanted']],
    [{ finishedModelRound: 2 }, keep, ['SiteReported']],
    [{ finishedModelRound: 1, ...at('done') }, keep, ['ModelWanted']],
  ])('in the state %j, answers the announcement %j with %j', (state, request, kinds) => {
    expect(kindsOf(announce(state, request))).toEqual(kinds);
  });

  it('waits longer for the model on a slow line, and reports to the member that has asked last', () => {
    expect(announce({ pace: { smoothedUs: 30 } }).state.wanted).toEqual({ ...evaluate, untilUs: 1_130 });
    expect(announce(at('computing')).state.evaluation.asker).toBe(leader);
  });

  it('evaluates each model once, with the figures of its training in that same round', () => {
    const begin = (more) =>
      handle(siteRequestActions.evaluateSentModel, stateOf(more), { from: leader, message: { round: 2, weights } });
    expect(begin({}).issued).toMatchObject([{ input: { round: 2, weights, test: site.test } }]);
    expect([2, 1].map((round) => begin({ trained: { round, measured: { loss: 1 } } }).state.evaluation.report)).toEqual(
      [{ training: { loss: 1 } }, {}],
    );
    expect(begin(at('interrupted')).state.evaluation.report).toEqual({ training: { samples: 40 } });
    const resumed = { options: { ...options, site, resumed: { round: 2 } } };
    for (const state of [at('done'), at('interrupted', 3), resumed]) expect(kindsOf(begin(state))).toEqual([]);
    expect(begin({ options }).sent).toMatchObject([{ kind: 'SiteReported', report: {} }]);
  });

  it('takes the model that opens a round for the result of the round before', () => {
    const { state, issued } = handle(siteRequestActions.beginComputing, stateOf());
    expect([state.isTraining, issued[0].input.round]).toEqual([true, 1]);
    expect(handle(siteRequestActions.endComputing, state).state.isTraining).toBe(false);
    const ends = (context, key, type = 'computed') => isSiteEvaluationTask({ context, event: { type, key } });
    const { key } = issued[0];
    expect([
      ends(state, key),
      ends(state, key, 'computeFailed'),
      ends(at('computing'), key),
      ends(at('done', 1), key),
    ]).toEqual([true, true, false, false]);
  });

  it('reports its figures, or a failure without its reason, but tries again if only the device has failed', () => {
    const computing = stateOf(at('computing'));
    const training = { samples: 40 };
    const { sent, state } = handle(siteRequestActions.reportSiteMetrics, computing, {
      result: { loss: 2, accuracy: 0.5 },
    });
    expect(sent).toMatchObject([
      { to: member, ...evaluate, report: { training, test: { samples: 10, loss: 2, accuracy: 0.5 } } },
    ]);
    expect(state.evaluation.phase).toBe('done');
    const fail = (reason) =>
      handle(siteRequestActions.handleFailedEvaluation, computing, { task: 'learning/evaluate', reason });
    expect(fail('Ann is ill').sent).toEqual([
      { to: member, kind: 'SiteReported', ...evaluate, report: { training, hasFailed: true } },
    ]);
    expect(fail(deviceFailed)).toMatchObject({ sent: [], state: { evaluation: { phase: 'interrupted' } } });
  });

  it('names the model on which it still works, and observes the final model once', () => {
    const roundsOf = (more) => handle(reportOngoingWork, stateOf(more)).sent.map(({ round }) => round);
    expect([{ comparing: { round: 5 } }, at('computing'), { isTraining: true }, at('done')].map(roundsOf)).toEqual([
      [5],
      [2],
      [1],
      [],
    ]);
    const deliver = (state) =>
      handle(siteRequestActions.keepFinalModel, state, { from: leader, message: { result: { round: 2, weights } } });
    const first = deliver(stateOf());
    expect([kindsOf(first), kindsOf(deliver(first.state))]).toEqual([
      ['SiteReported', 'model-received'],
      ['SiteReported'],
    ]);
  });
});

it("the report lists each site's last figures of the shared model, and counts the warnings", () => {
  const reader = withSiteReport({ read: () => ({ observation() {}, tables: () => ({}) }) }).read();
  const evaluated = (node, round, loss, more = {}) => ({
    node,
    kind: 'site-evaluated',
    data: { round, samples: 9, figures: { loss, 'train.loss': 0 }, ...more },
  });
  const missed = { kind: 'site-missed', data: { warning: 'late' } };
  const observations = [
    evaluated('worker-01', 1, 3),
    evaluated('worker-00', 2, 4),
    evaluated('worker-01', 2, 1 / 3),
    evaluated('worker-01', 2, 7, { owner: 'worker-00' }),
  ];
  for (const observation of [...observations, missed, missed]) reader.observation(observation);
  expect(reader.tables()).toMatchObject({
    'site-figures': {
      columns: ['site', 'round', 'samples', 'loss'],
      rows: [
        ['worker-00', 2, 9, 4],
        ['worker-01', 2, 9, 0.3333],
      ],
    },
    'site-warnings': { rows: [[2, 'late']] },
  });
});
