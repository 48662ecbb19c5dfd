/** Results on a real PostgreSQL: each once, alarms beside them, and rows that somebody else put there. */
import { Client } from 'pg';
import { describe, expect, it } from 'vitest';
import { postgresMissing } from '../../support/postgres-server.ts';
import { LinkedServer } from './linked-server.ts';
import { code, entryOf, lostEntryOf } from './queue-parts.ts';

const server = new LinkedServer();

/** A scenario's digest for one test alone. */
const digestOf = (digit: string): string => digit.repeat(64);

/** Writes a row as anybody could who has the password. */
async function putRow(scenario: string, text: string): Promise<void> {
  const client = new Client(server.url);
  await client.connect();
  const columns = 'code, scenario, seed, verdict, trace, entry, worker';
  await client.query(`INSERT INTO orrery_hunt.results (${columns}) VALUES ($1, $2, 1, 'pass', null, $3, 'x')`, [
    code,
    scenario,
    text,
  ]);
  await client.end();
}

describe.skipIf(postgresMissing !== undefined)('a result (needs PostgreSQL)', () => {
  it('stands once; the same again changes nothing, another trace is an alarm beside it', async () => {
    const { results } = server.link;
    const scenario = digestOf('1');
    const writes = await Promise.all(Array.from({ length: 8 }, () => results.write(entryOf(scenario, 1), 'one')));
    expect(writes.some(({ differs }) => differs)).toBe(false);
    expect(await results.write(entryOf(scenario, 1, 'b'), 'two')).toEqual({ differs: true });
    expect(await results.read({ code, scenario }, [1, 2])).toEqual([entryOf(scenario, 1)]);
    expect(await results.alarms({ code, scenario }, [1, 2])).toEqual([entryOf(scenario, 1, 'b')]);
  });

  it('with a fingerprint is compared with fingerprints only, and beside a SHA-256 by its verdict', async () => {
    const { results } = server.link;
    const full = entryOf(digestOf('e'), 1);
    await results.write({ ...full, trace: 'e'.repeat(32) }, 'one');
    expect(await results.write(full, 'two')).toEqual({ differs: false });
    expect(await results.write({ ...full, verdict: 'fail' }, 'two')).toEqual({ differs: true });
    expect(await results.write({ ...full, trace: 'f'.repeat(32) }, 'two')).toEqual({ differs: true });
  });

  it('of a lost run gives way to one that was made, and to nothing else', async () => {
    const { results } = server.link;
    const scenario = digestOf('2');
    await results.write(lostEntryOf(scenario, 1), 'one');
    await results.write(entryOf(scenario, 1), 'two');
    await results.write(lostEntryOf(scenario, 1), 'three');
    await results.write(lostEntryOf(scenario, 2), 'three');
    expect(await results.read({ code, scenario }, [1])).toEqual([entryOf(scenario, 1)]);
    await results.forgetLost({ code, scenario }, [1, 2]);
    expect(await results.known({ code, scenario }, [1, 2, 3])).toEqual(new Set([1]));
    expect(await results.alarms({ code, scenario }, [1, 2])).toEqual([]);
  });

  it('may hold any text, and is cut when it is too long', async () => {
    const { results } = server.link;
    const scenario = digestOf('3');
    const strange = `'); DROP TABLE results; -- \u0000 “x”`;
    const finding = (message: string) => ({ class: 'crash', property: strange, message }) as const;
    await results.write({ ...entryOf(scenario, 1), findings: [finding(strange)] }, `'); DROP TABLE results; --`);
    await results.write({ ...entryOf(scenario, 2), findings: [finding('x'.repeat(500_000)), finding('y')] }, 'one');
    const [first, second] = [...(await results.read({ code, scenario }, [1, 2]))].sort((a, b) => a.seed - b.seed);
    expect(first!.findings).toEqual([finding(strange)]);
    expect(second!.findings).toEqual([finding('x'.repeat(2_000))]);
    const faultHits = Object.fromEntries(
      Array.from({ length: 3_000 }, (_, index) => [`a fault with a long name ${index}`, 1]),
    );
    await results.write({ ...entryOf(scenario, 3), faultHits }, 'one');
    expect(await results.read({ code, scenario }, [3])).toMatchObject([{ faultHits: {}, verdict: 'pass' }]);
  });

  it.each([
    ['6', '{"code":', 'cannot be read'],
    ['7', 'x'.repeat(100_000), 'more than 65536 characters'],
    ['8', JSON.stringify(entryOf(digestOf('9'), 1)), 'of another run'],
    ['a', JSON.stringify(entryOf(digestOf('a'), 2)), 'of another run'],
  ])('that somebody else put there in another form is refused in words (%#)', async (digit, text, words) => {
    const scenario = digestOf(digit);
    await putRow(scenario, text);
    await expect(server.link.results.read({ code, scenario }, [1])).rejects.toThrow(words);
  });
});
