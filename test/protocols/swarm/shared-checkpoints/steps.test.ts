/** Single steps of a holder of shares and of a peer that fetches them. Of seven holders, five complete a checkpoint, and three shares give its state. */
import { describe, expect, test } from 'vitest';
import {
  beginFetch,
  finishJoin,
  hearOffers,
  hearShare,
  tickFetch,
} from '../../../../src/protocols/swarm/shared-checkpoints/fetching.ts';
import {
  finishCut,
  finishSave,
  giveShare,
  hearSaved,
  keepState,
  lendShares,
  restoreShares,
  tickHolder,
} from '../../../../src/protocols/swarm/shared-checkpoints/holding.ts';
import { CheckpointStep } from '../../../../src/protocols/swarm/shared-checkpoints/state.ts';

const all = Array.from({ length: 7 }, (_, index) => `peer-0${index}`);
const idOf = (round) => String(round).repeat(64);
const blobOf = (round) => ({ blob: idOf(round), bytes: 10 });

function makePeer(options = {}) {
  const state = {
    self: all[3],
    peers: all.toSpliced(3, 1),
    options: { every: 3, keep: 2, attempts: 2, shareTimeout: 2, retryAfter: 1, ...options },
    held: [],
    lent: [],
    early: {},
    cuts: [],
    last: null,
    served: {},
    wasDamaged: false,
    request: 0,
    search: null,
  };
  return new CheckpointStep(state, {});
}

/** Removes the commands so far, and returns those of one type. */
const take = (step, type) => step.commands.splice(0).filter((command) => command.type === type);
const takeReceivers = (step, kind) =>
  take(step, 'send').flatMap(({ to, message }) => (message.kind === kind ? all.indexOf(to) : []));

describe('a holder', () => {
  function cut(step, round) {
    step.set({ cuts: [{ step: round, holders: all }] });
    finishCut(step, { manifest: blobOf(round), digest: '', shares: [...all.keys()].map(blobOf) });
  }
  function hold(step, round, confirming = []) {
    cut(step, round);
    finishSave(step, idOf(round), null);
    confirm(step, round, confirming);
  }
  function confirm(step, round, seats) {
    for (const seat of seats) hearSaved(step, all[seat] ?? 'stranger-00', { id: idOf(round), asks: false });
  }
  const listHeld = ({ state }) => state.held.map(({ step, isComplete }) => [step, isComplete]);

  test('cuts at every third step, after a missed step and when the holders change', () => {
    const step = makePeer();
    const steps = [
      [1, all],
      [2, all],
      [3, all],
      [4, all],
      [7, all],
      [8, all.slice(1)],
      [9, all.slice(4)],
    ];
    for (const [round, holders] of steps) {
      keepState(step, { step: round, state: null, holders });
      step.set({ cuts: [] });
    }
    expect(take(step, 'compute').map(({ input }) => input.step)).toEqual([1, 3, 7, 8]);
  });

  test('keeps an older share until five different holders have saved the newer checkpoint', () => {
    const step = makePeer();
    hold(step, 1, [0, 1, 2, 4]);
    hold(step, 2, [0, 1, 1, 2, 99]);
    expect(listHeld(step)).toEqual([
      [1, true],
      [2, false],
    ]);
    confirm(step, 2, [6]);
    expect(listHeld(step)).toEqual([[2, true]]);
    expect(step.state.held[0].share).toEqual(blobOf(3));
  });

  test('neither announces, offers nor counts its share before that is saved', () => {
    const step = makePeer();
    confirm(step, 1, [0, 1]);
    cut(step, 1);
    confirm(step, 1, [2, 4]);
    hearSaved(step, all[0], { id: idOf(1), asks: true });
    tickHolder(step);
    expect([listHeld(step), lendShares(step), take(step, 'send')]).toEqual([[[1, false]], [], []]);
    finishSave(step, idOf(1), null);
    expect([listHeld(step), takeReceivers(step, 'CheckpointShareSaved')]).toEqual([[[1, true]], [0, 1, 2, 4, 5, 6]]);
    cut(step, 2);
    finishSave(step, idOf(2), 'diskFull');
    expect(listHeld(step)).toEqual([[1, true]]);
  });

  test('makes room by dropping the share that is least likely to be complete', () => {
    const step = makePeer({ keep: 3 });
    hold(step, 1, [0, 1, 2, 4]);
    hold(step, 2, [0, 1]);
    hold(step, 3, [0]);
    hold(step, 4);
    expect(listHeld(step)).toEqual([
      [1, true],
      [2, false],
      [4, false],
    ]);
  });

  test('restores the last complete checkpoint and the later ones, and notes a damaged record', () => {
    const before = makePeer();
    hold(before, 1);
    hold(before, 2, [0, 1, 2, 4]);
    hold(before, 3);
    const saves = take(before, 'save').filter(({ value }) => value !== null);
    const records = Object.fromEntries(saves.map(({ key, value }) => [key, value]));
    for (const [damaged, wasDamaged] of [
      ['other', false],
      ['shared-checkpoint/a', true],
    ]) {
      const step = makePeer();
      restoreShares(step, records, [damaged]);
      expect([listHeld(step), step.state.wasDamaged]).toEqual([
        [
          [2, true],
          [3, false],
        ],
        wasDamaged,
      ]);
    }
  });

  test('gives each peer at most four shares between two ticks', () => {
    const step = makePeer();
    hold(step, 1);
    for (const seat of [0, 0, 0, 0, 0, 1]) giveShare(step, all[seat], idOf(1));
    tickHolder(step);
    giveShare(step, all[0], idOf(1));
    expect(takeReceivers(step, 'CheckpointShareGiven')).toEqual([0, 0, 0, 0, 1, 0]);
  });
});

describe('a peer that fetches', () => {
  const offerOf = (round, isComplete = true) => ({ step: round, id: idOf(round), holders: 7, isComplete });
  function answer(step, seats, ...offers) {
    for (const seat of seats) hearOffers(step, all[seat], { request: step.state.request, offers });
  }
  function give(step, seats, manifest = blobOf(2)) {
    for (const seat of seats) hearShare(step, all[seat], idOf(2), { manifest, share: blobOf(seat) });
  }
  function begin(options) {
    const step = makePeer(options);
    beginFetch(step, 0);
    return step;
  }
  const takeAsked = (step) => takeReceivers(step, 'CheckpointShareWanted');
  const takeJoined = (step) =>
    take(step, 'compute').map(({ input }) => input.shares.map(({ from }) => all.indexOf(from)));

  test('waits until at most a third is silent, and asks three holders, beginning after itself', () => {
    const step = begin();
    answer(step, [0, 1, 5], offerOf(1), offerOf(2));
    hearOffers(step, all[6], { request: 0, offers: [offerOf(2)] });
    expect(takeAsked(step)).toEqual([]);
    answer(step, [2], offerOf(1), offerOf(2));
    expect([takeAsked(step), step.state.search.target.offer.step]).toEqual([[5, 0, 1], 2]);
  });

  test('waits for the silent peers while they may complete a newer checkpoint', () => {
    const step = begin();
    answer(step, [0, 1, 2, 4], offerOf(1));
    expect(step.state.search.target.offer.step).toBe(1);
    const waiting = begin();
    answer(waiting, [0], offerOf(1), offerOf(2));
    answer(waiting, [1, 2, 4, 5], offerOf(1));
    expect(waiting.state.search.target).toBeNull();
    answer(waiting, [6]);
    expect(waiting.state.search.target.offer.step).toBe(1);
  });

  test('replaces a holder that gives another manifest or a false share, and ignores a share that it did not ask for', () => {
    const step = begin();
    answer(step, [4, 5, 6, 0, 1, 2], offerOf(2));
    expect(takeAsked(step)).toEqual([4, 5, 6]);
    give(step, [2, 4]);
    give(step, [5], blobOf(9));
    expect(takeAsked(step)).toEqual([0]);
    give(step, [6, 0]);
    expect(takeJoined(step)).toEqual([[4, 6, 0]]);
    finishJoin(step, { refused: [{ from: all[6], reason: 'forgedShare', words: '' }] });
    give(step, [1]);
    expect(takeJoined(step)).toEqual([[4, 0, 1]]);
    finishJoin(step, { state: 'weights', digest: '' });
    expect([step.fetched, step.state.search]).toEqual([{ type: 'taken', step: 2, state: 'weights' }, null]);
  });

  test('asks a further holder when the wait is over, and still takes a late share', () => {
    const step = begin();
    answer(step, [4, 5, 6, 0], offerOf(2));
    give(step, [4, 5]);
    takeAsked(step);
    const askedAtTicks = [1, 2, 3].map(() => {
      tickFetch(step);
      return takeAsked(step);
    });
    expect(askedAtTicks).toEqual([[], [], [0]]);
    give(step, [6]);
    expect(takeJoined(step)).toEqual([[4, 5, 6]]);
  });

  test.each([
    ['is incomplete', { isComplete: false, denying: [2, 4, 5, 6] }, 'none'],
    ['is denied by all other peers', { denying: [2, 4, 5, 6] }, 'none'],
    ['may be known to a silent peer', { denying: [2, 4, 5] }, 'lost'],
    ["is denied, but this peer's disk was damaged", { denying: [2, 4, 5, 6], wasDamaged: true }, 'lost'],
  ])('ends rightly if a checkpoint with two shares %s', (_, { isComplete, denying, wasDamaged = false }, type) => {
    const step = begin({ attempts: 1 });
    step.set({ wasDamaged });
    answer(step, [0, 1], offerOf(2, isComplete));
    answer(step, denying);
    tickFetch(step);
    tickFetch(step);
    expect(step.fetched.type).toBe(type);
  });

  test('does not start from the first weights while most peers are silent and an attempt is left', () => {
    const step = begin();
    tickFetch(step);
    tickFetch(step);
    expect([step.fetched, step.state.search.attempt]).toEqual([null, 2]);
  });
});
