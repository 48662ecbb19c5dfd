/** A client against a server that lies, and against colluders. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { joinShares } from '../../../../src/crypto/shamir.ts';
import { encode, type Value } from '../../../../src/kernel/codec.ts';
import { concatBytes, equalBytes } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import {
  advertBytes,
  contextOf,
  digestOfSum,
  readAdvert,
  readSeatTable,
  sealedShareBytes,
  survivorsStatement,
  writeAdvert,
  writeSurvivors,
  writeTable,
  type Advert,
} from '../../../../src/protocols/learning/secure-sum/bodies.ts';
import { sumSteps } from '../../../../src/protocols/learning/secure-sum/messages.ts';
import { applyMask, integersOfWords, viewAsWords } from '../../../../src/protocols/learning/secure-sum/words.ts';
import { altering, Parties, protocols, stages, totalsOf, workers, type Stage, type Words } from './parties.ts';

/** Five clients with a threshold of three, just before a stage. */
function before(until: Stage, words: Words = {}, count = 5): Parties {
  const parties = new Parties(words, count);
  parties.run({ until });
  return parties;
}

/** The honest request to a seat, as a table. */
function tableFor(parties: Parties, step: 'shares' | 'deliver', seat = 0): Map<number, Uint8Array> {
  const rowBytes = step === 'shares' ? advertBytes : sealedShareBytes(parties.options, parties.group);
  return new Map(readSeatTable(parties.bytesOf(parties.asked[step]![parties.at(seat)]!), parties.group, rowBytes));
}

const only = (table: ReadonlyMap<number, Uint8Array>, ...seats: number[]) =>
  writeTable(new Map([...table].filter(([seat]) => seats.includes(seat))));
const flipped = (bytes: Uint8Array) => bytes.with(3, bytes[3]! ^ 1);

/** The advert of a colluder, with some keys of its choice. */
function forged(parties: Parties, seat: number, keys: Partial<Advert>): Uint8Array {
  const own = readAdvert(parties.bytesOf(parties.answers.keys![parties.at(seat)]!));
  return parties.as(parties.at(seat), (vault) =>
    writeAdvert(vault, digestOfSum(vault, parties.options, parties.sum), { ...own, ...keys }),
  );
}

/** The dealers get a table with a colluder's forged keys. The result gives the inbox of a seat. */
function dealWithColluder(parties: Parties, colluder: number, keys: Partial<Advert>, dealers: readonly number[]) {
  const advert = forged(parties, colluder, keys);
  const table = writeTable(tableFor(parties, 'shares').set(colluder, advert));
  const vault = parties.vaults.get(parties.at(colluder))!;
  const session = vault.get('secure-sum/session') as { answered: { keys: object } };
  const answered = { keys: { ...session.answered.keys, answer: parties.blobs.put(advert) } };
  vault.load([{ handle: 'secure-sum/session', value: { ...session, answered } as Value, keep: 'memory' }]);
  const size = sealedShareBytes(parties.options, parties.group);
  const dealt = dealers.map(
    (dealer) => [dealer, parties.bytesOf(parties.ask(parties.at(dealer), 'shares', table))] as const,
  );
  return (seat: number) =>
    writeTable(new Map(dealt.map(([dealer, bytes]) => [dealer, bytes.slice(seat * size, (seat + 1) * size)])));
}

describe('keys', () => {
  it.each([
    ['malformedRequest', { round: 4 }],
    ['malformedRequest', { attempt: 1 }],
    ['malformedRequest', { clients: 7 }],
    ['malformedRequest', { about: { long: 'x'.repeat(70_000) } }],
    ['foreignSum', { length: 6 }],
    ['foreignSum', { clients: workers(5).slice(1) }],
    ['foreignSum', { clients: [...workers(2), 'aggregator-00'] }],
    ['belowThreshold', { clients: workers(2) }],
    ['belowThreshold', { clients: ['worker-00', 'worker-01', 'worker-01'] }],
    ['belowThreshold', { clients: workers(256) }],
  ])('%s, case %#', (reason, change) => {
    const parties = before('keys');
    expect(parties.ask('worker-00', 'keys', encode({ ...parties.sum, ...change }))).toBe(reason);
  });

  it('a later attempt replaces the sum, and an earlier one is stale', () => {
    const parties = before('shares');
    const later = { ...parties.sum, attempt: 3 };
    expect(parties.ask('worker-00', 'shares', parties.asked.shares!['worker-00']!, later)).toBe('unknownSum');
    expect(parties.bytesOf(parties.ask('worker-00', 'keys', encode(later), later))).toHaveLength(advertBytes);
    expect(parties.ask('worker-00', 'shares', parties.asked.shares!['worker-00']!)).toBe('staleSum');
  });
});

describe('shares', () => {
  it('refuses keys that are too few, changed, of low order, or without its own', () => {
    const parties = before('shares');
    const table = () => tableFor(parties, 'shares');
    const ask = (body: Uint8Array) => parties.ask(parties.at(0), 'shares', body);
    expect(ask(only(table(), 0, 1))).toBe('belowThreshold');
    expect(ask(only(table(), 1, 2, 3))).toBe('badKeys');
    expect(ask(writeTable(table().set(2, flipped(table().get(2)!))))).toBe('badKeys');
    expect(ask(writeTable(table().set(2, table().get(3)!)))).toBe('badKeys');
    expect(ask(writeTable(table().set(2, forged(parties, 2, { cipherKey: new Uint8Array(32) }))))).toBe('badKeys');
    expect(ask(writeTable(table().set(5, table().get(2)!)))).toBe('malformedRequest');
  });

  it.each([{ attempt: 1 }, { round: 2 }, { about: { model: 'b' } }])(
    'refuses keys that were signed for a sum with %j',
    (change) => {
      const [parties, other] = [before('shares'), new Parties({}, 5)];
      other.sum = { ...other.sum, ...change };
      other.run({ until: 'shares' });
      const table = tableFor(parties, 'shares').set(1, other.bytesOf(other.answers.keys![parties.at(1)]!));
      expect(parties.ask(parties.at(0), 'shares', writeTable(table))).toBe('badKeys');
    },
  );

  it('refuses shares that are too few, changed, reflected, for another holder, or without its own', () => {
    const parties = before('deliver');
    const inbox = () => tableFor(parties, 'deliver');
    const ask = (body: Uint8Array) => parties.ask(parties.at(0), 'deliver', body);
    expect(ask(only(inbox(), 0, 1))).toBe('belowThreshold');
    expect(ask(only(inbox(), 1, 2, 3))).toBe('badShare');
    for (const share of [
      flipped(inbox().get(1)!),
      tableFor(parties, 'deliver', 1).get(0)!,
      tableFor(parties, 'deliver', 2).get(1)!,
    ]) {
      expect(ask(writeTable(inbox().set(1, share)))).toBe('badShare');
    }
  });

  it('refuses the share of a dealer that was shown other keys', () => {
    const parties = before('shares');
    const table = tableFor(parties, 'shares');
    const size = sealedShareBytes(parties.options, parties.group);
    const shareOf = (seat: number, keys: Uint8Array) =>
      parties.bytesOf(parties.ask(parties.at(seat), 'shares', keys)).slice(0, size);
    const inbox = [writeTable(table), writeTable(table), only(table, 0, 1, 2)].map(
      (keys, seat) => [seat, shareOf(seat, keys)] as const,
    );
    expect(parties.ask(parties.at(0), 'deliver', writeTable(new Map(inbox)))).toBe('badShare');
  });
});

describe('a colluder', () => {
  it('cannot crash a client with a mask key of low order', () => {
    const parties = before('shares', { colluders: 1 }, 4);
    const inboxOf = dealWithColluder(parties, 1, { maskKey: new Uint8Array(32) }, [0, 1, 2]);
    parties.bytesOf(parties.ask(parties.at(0), 'deliver', inboxOf(0)));
    expect(parties.mask(parties.at(0))).toBe('badKeys');
  });

  it('with such a key is left out by an honest server', () => {
    const parties = before('shares');
    const [liar, advert] = [parties.at(1), forged(parties, 1, { maskKey: new Uint8Array(32) })];
    const result = parties.run(altering('keys', [liar], () => advert));
    expect(totalsOf(result)[0]!.survivors).toEqual(workers(5).filter((client) => client !== liar));
  });

  it("does not cancel a victim's pairwise mask by advertising an honest client's key", () => {
    const parties = new Parties({ colluders: 1 }, 4, { primitives: primitivesNode });
    parties.run({ until: 'shares' });
    const [colluder, victim, copied] = [0, 1, 2];
    const { maskKey } = readAdvert(tableFor(parties, 'shares').get(copied)!);
    const inboxOf = dealWithColluder(parties, colluder, { maskKey }, [0, 1, 2]);
    parties.bytesOf(parties.ask(parties.at(victim), 'deliver', inboxOf(victim)));
    // The server gets this seed as that of any survivor.
    const { secrets } = parties.vaults.get(parties.at(victim))!.get('secure-sum/session') as {
      secrets: { seed: Uint8Array };
    };
    const vector = viewAsWords(parties.bytesOf(parties.mask(parties.at(victim))).slice());
    applyMask(primitivesNode, secrets.seed, 'subtract', vector);
    expect(integersOfWords(vector)).toBeUndefined();
  });

  it('cannot make two clients reveal for different lists by signing both', () => {
    const parties = before('confirm', { colluders: 1 }, 4);
    const keys = parties.bytesOf(parties.asked.shares![parties.at(0)]!);
    const signed = (list: number[], seat: number) =>
      seat < 3
        ? parties.bytesOf(parties.ask(parties.at(seat), 'confirm', writeSurvivors(list)))
        : parties.as(parties.at(3), (vault) =>
            vault.signatures.sign(
              survivorsStatement(contextOf(vault, digestOfSum(vault, parties.options, parties.sum), keys), list),
            ),
          );
    const [one, other] = [
      [0, 1, 3],
      [1, 2, 3],
    ];
    const first = new Map(one.map((seat) => [seat, signed(one, seat)]));
    expect(parties.ask(parties.at(0), 'unmask', writeTable(first))).toHaveProperty('revealed');
    const second = new Map([...first, [2, signed(other, 2)], [3, signed(other, 3)]]);
    expect(parties.ask(parties.at(2), 'unmask', writeTable(second))).toBe('inconsistentSurvivors');
  });
});

describe.each(protocols)('%s', (protocol) => {
  it('refuses a list that is short, lacks the client or names a client that dealt it nothing', () => {
    const parties = before('deliver', { protocol });
    const client = parties.at(0);
    parties.ask(client, 'deliver', only(tableFor(parties, 'deliver'), 0, 1, 2, 3));
    parties.mask(client);
    const answers = [
      [0, 1],
      [1, 2, 3],
      [0, 1, 4],
    ].map((list) => parties.ask(client, 'confirm', writeSurvivors(list)));
    expect(answers).toEqual(['belowThreshold', 'unknownSurvivor', 'unknownSurvivor']);
  });

  it('reveals only for a quorum of signatures of its own list, by its members', () => {
    const parties = before('confirm', { protocol });
    const lists = [
      [0, 1, 2],
      [0, 1, 2],
      [0, 1, 2],
      [0, 1, 3],
      [0, 1, 2, 3, 4],
    ];
    const signed = new Map(
      lists.map((list, seat) => [
        seat,
        parties.bytesOf(parties.ask(parties.at(seat), 'confirm', writeSurvivors(list))),
      ]),
    );
    const ask = (seat: number, body: Uint8Array) => parties.ask(parties.at(seat), 'unmask', body);
    expect([ask(0, only(signed, 0, 1, 3, 4)), ask(3, writeTable(signed)), ask(4, writeTable(signed))]).toEqual(
      Array(3).fill('inconsistentSurvivors'),
    );
    expect(ask(0, writeTable(new Map(signed).set(2, signed.get(1)!)))).toBe('inconsistentSurvivors');
    const answer = ask(0, writeTable(signed));
    expect(answer).toMatchObject({
      revealed: { of: parties.group.members, survivors: parties.group.members.slice(0, 3), threshold: 3 },
    });
    expect(ask(0, only(signed, 0, 1, 2))).toEqual(answer);
  });

  it('refuses the signatures of an earlier training with the same options and sum', () => {
    const [earlier, parties] = [before('unmask', { protocol }), new Parties({ protocol }, 5, { seed: 2 })];
    parties.run({ until: 'unmask' });
    expect(parties.ask('worker-00', 'unmask', earlier.bytesOf(earlier.asked.unmask!['worker-00']!))).toBe(
      'inconsistentSurvivors',
    );
  });

  const junk = fc.oneof(
    fc.uint8Array({ maxLength: 200 }),
    fc
      .jsonValue({ maxDepth: 2 })
      .map((value) =>
        encode(
          JSON.parse(
            JSON.stringify(value, (key, part) =>
              typeof part === 'string' ? part.toWellFormed() : key === '__proto__' ? undefined : part,
            ),
          ),
        ),
      ),
    fc
      .array(fc.tuple(fc.oneof(fc.integer({ min: -1, max: 5 }), fc.double()), fc.constantFrom(0, 64, 80, 160)))
      .map((rows) => encode(rows.map(([seat, bytes]) => [seat, new Uint8Array(bytes)]))),
  );
  const damage = fc.oneof(
    junk.map((bytes) => () => bytes),
    fc.tuple(fc.nat(), fc.nat(255)).map(
      ([at, byte]) =>
        (bytes: Uint8Array) =>
          bytes.length ? bytes.with(at % bytes.length, byte) : bytes,
    ),
    fc.nat(400).map((length) => (bytes: Uint8Array) => concatBytes(bytes, bytes).slice(0, length)),
  );
  const words = { protocol, ...(protocol === 'secagg+' && { neighbours: 2 }) };

  it('survives hostile requests, and a refusal changes nothing', async () => {
    for (const step of sumSteps) {
      const parties = before(step, words);
      const vault = parties.vaults.get('worker-00')!;
      const entries = vault.entries();
      await fc.assert(
        fc.property(damage, (alter) => {
          vault.load(entries);
          const answer = parties.ask('worker-00', step, alter(parties.bytesOf(parties.asked[step]!['worker-00']!)));
          expect(equalBytes(encode(vault.entries()), encode(entries))).toBe(typeof answer === 'string');
        }),
        { numRuns: 40 },
      );
    }
  });

  it('the server survives hostile answers, and unmasks no wrong sum', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...sumSteps), damage, (step, alter) => {
        const parties = new Parties(words, 5);
        const result = parties.run(altering(step, ['worker-01'], alter));
        for (const { survivors, total } of totalsOf(result)) expect(total).toEqual(parties.totalOf(survivors));
      }),
      { numRuns: 25 },
    );
  });
});

describe('order', () => {
  it.each([
    ['shares', 'deliver'],
    ['mask', 'confirm'],
    ['confirm', 'unmask'],
  ] as const)('before %s, %s is out of order', (stage, step) => {
    expect(before(stage).ask('worker-00', step, writeSurvivors([0, 1, 2, 3, 4]))).toBe('outOfOrder');
  });

  it('masks only after the shares, and in their round', () => {
    expect([
      before('keys').mask('worker-00'),
      before('deliver').mask('worker-00'),
      before('mask').mask('worker-00', 4),
    ]).toEqual(Array(3).fill('unknownSum'));
  });

  it('repeats its answers, and refuses a second request for a step', () => {
    const parties = new Parties({}, 5);
    parties.run();
    for (const step of sumSteps) {
      expect(parties.ask('worker-00', step, parties.asked[step]!['worker-00']!)).toEqual({
        body: parties.answers[step]!['worker-00'],
      });
      expect(parties.ask('worker-00', step, writeSurvivors([0, 1, 2]))).toBe(
        step === 'unmask' ? 'malformedRequest' : 'changedRequest',
      );
    }
  });

  it('gives the seeds of survivors and the keys of the others, and keeps no secret after masking', () => {
    const parties = before('mask');
    const sessionOf = (seat: number) =>
      parties.vaults.get(parties.at(seat))!.get('secure-sum/session') as { secrets: Record<string, Value> };
    const secrets = [0, 1, 2, 3, 4].map((seat) => sessionOf(seat).secrets);
    parties.run({ drops: { mask: [parties.at(4)] } });
    const restored = secrets.map((_, dealer) =>
      joinShares(
        new Map(
          [1, 2, 3].map((holder) => [
            holder,
            parties.bytesOf(parties.answers.unmask![parties.at(holder)]!).slice(32 * dealer, 32 * dealer + 32),
          ]),
        ),
      ),
    );
    expect(restored).toEqual(secrets.map((own, seat) => own[seat < 4 ? 'seed' : 'maskSecret']));
    expect(sessionOf(0).secrets).toBeNull();
  });
});

describe('one vector in a round', () => {
  it.each(stages.slice(1))('a client that restarts before %s is out of the sum', (stage) => {
    const parties = before(stage);
    parties.vaults.get('worker-00')!.crash();
    expect(
      stage === 'mask'
        ? parties.mask('worker-00')
        : parties.ask('worker-00', stage, parties.asked[stage]!['worker-00']!),
    ).toBe('unknownSum');
  });

  it.each([false, true])('joins no second sum of the round or of an earlier one; restarted: %s', (restarts) => {
    const parties = before('confirm');
    if (restarts) for (const vault of parties.vaults.values()) vault.crash();
    expect(parties.mask('worker-00')).toBe('alreadyMasked');
    for (const sum of [
      { ...parties.sum, attempt: 9 },
      ...(restarts ? [parties.sum, { ...parties.sum, round: 2 }] : []),
    ]) {
      expect(parties.ask('worker-00', 'keys', encode(sum), sum)).toBe('alreadyMasked');
    }
    parties.sum = { ...parties.sum, round: 4 };
    expect(totalsOf(parties.run())).toEqual([{ survivors: workers(5), total: parties.totalOf(workers(5)) }]);
  });

  it('masks the same round once more in a later training, and never returns to an earlier one', () => {
    const parties = before('confirm');
    const restartIn = (training: number): void => {
      for (const vault of parties.vaults.values()) vault.crash();
      parties.training = training;
    };
    restartIn(2);
    expect(totalsOf(parties.run())).toEqual([{ survivors: workers(5), total: parties.totalOf(workers(5)) }]);
    restartIn(2);
    expect(parties.ask('worker-00', 'keys', encode(parties.sum))).toBe('alreadyMasked');
    restartIn(1);
    expect(parties.ask('worker-00', 'keys', encode(parties.sum))).toBe('earlierTraining');
  });

  it('joins again with fresh keys if it restarted before masking', () => {
    const parties = before('mask');
    const { keys } = parties.answers;
    for (const vault of parties.vaults.values()) vault.crash();
    expect(totalsOf(parties.run())[0]!.total).toEqual(parties.totalOf(workers(5)));
    expect(parties.answers.keys!['worker-00']).not.toEqual(keys!['worker-00']);
  });

  it('releases no vector unless the round is on disk', () => {
    const parties = before('mask');
    parties.diskFault = 'diskFull';
    expect(parties.mask('worker-00')).toBe('diskFull');
    parties.diskFault = undefined;
    expect(totalsOf(parties.run())[0]!.total).toEqual(parties.totalOf(workers(5)));
  });
});

describe('a restarted client under threshold: present', () => {
  const restartedBefore = (stage: Stage): Parties => {
    const parties = before(stage, { threshold: 'present' });
    for (const vault of parties.vaults.values()) vault.crash();
    return parties;
  };

  it('masks the same vector to the same bytes, and no other vector', () => {
    const parties = restartedBefore('mask');
    const masked = parties.mask('worker-00');
    parties.vaults.get('worker-00')!.crash();
    expect(masked).toHaveProperty('blob');
    expect(parties.mask('worker-00')).toEqual(masked);

    parties.vectorOf = () => [1, 2, 3, 4, 5];
    expect(parties.mask('worker-00')).toBe('alreadyMasked');
  });

  it.each([1, 9])('joins no attempt %i of the round in which it has masked', (attempt) => {
    const parties = restartedBefore('confirm');
    const sum = { ...parties.sum, attempt };
    expect(parties.ask('worker-00', 'keys', encode(sum), sum)).toBe('alreadyMasked');
  });

  it('signs no second list of survivors, takes no other shares, and masks no more', () => {
    const parties = restartedBefore('unmask');
    const client = parties.at(0);
    expect(parties.ask(client, 'confirm', writeSurvivors([0, 1, 2]))).toBe('changedRequest');
    expect(parties.ask(client, 'deliver', only(tableFor(parties, 'deliver'), 0, 1, 2))).toBe('changedRequest');
    expect(parties.mask(client)).toBe('alreadyMasked');
    expect(parties.ask(client, 'unmask', parties.asked.unmask![client]!)).toHaveProperty('revealed');
  });

  it('still reveals no sum of fewer than a majority of the invited clients', () => {
    const parties = restartedBefore('confirm');
    expect(parties.ask(parties.at(0), 'confirm', writeSurvivors([0, 1]))).toBe('belowThreshold');
  });
});
