/** The keys of a network on disk, and the roster that its nodes know each other by. */
import { createPrivateKey, sign } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { makeKeyFiles } from '../../../../src/live/service/network/key-files.ts';
import { nodeIdsOf, readRoster, rosterText } from '../../../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { problemText } from '../../../../src/scenario/problems.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const nodes = { worker: [0, 1, 3], bootstrap: [0] };
const ids = nodeIdsOf(nodes);

function madeKeys(folder: string, wanted = ids) {
  const made = makeKeyFiles(folder, wanted);
  if (made.kind === 'refused') throw new Error(made.problems.map(problemText).join('\n'));
  return made;
}

describe('key files', () => {
  it('are PKCS#8 for their owner alone, and sign what the public key verifies', () => {
    const folder = join(temporaryFolder(), 'keys');
    const { publicKeys, added } = madeKeys(folder);
    expect(added).toBe(4);
    expect(readdirSync(folder)).toEqual([
      '.gitignore',
      'bootstrap-00.pem',
      'worker-00.pem',
      'worker-01.pem',
      'worker-03.pem',
    ]);
    for (const [id, publicKey] of publicKeys) {
      const file = join(folder, `${id}.pem`);
      checkWith('fileModes', () => expect(statSync(file).mode & 0o777).toBe(0o600));
      const bytes = new Uint8Array([1, 2, 3]);
      expect(ed25519Node.verify(sign(null, bytes, createPrivateKey(readFileSync(file))), bytes, publicKey)).toBe(true);
    }
  });

  it('are never written again, and a larger network gets only what is missing', () => {
    const folder = temporaryFolder();
    const before = madeKeys(folder);
    const after = madeKeys(folder, [...ids, 'worker-04']);
    expect(after.added).toBe(1);
    for (const id of ids) expect(after.publicKeys.get(id)).toEqual(before.publicKeys.get(id));
    writeFileSync(join(folder, 'worker-00.pem'), 'a poem');
    const refused = makeKeyFiles(folder, ids);
    const words = refused.kind === 'refused' ? refused.problems.map(problemText) : [];
    expect(words).toEqual([
      `${folder}/worker-00.pem: holds no Ed25519 key in PEM: move it away, and a new key is made`,
    ]);
    expect(readFileSync(join(folder, 'worker-00.pem'), 'utf8')).toBe('a poem');
  });
});

describe('the roster', () => {
  const peers = ids.map((id, index) => {
    const addresses = id === 'worker-01' ? [] : [`/dns4/${id}/tcp/4001`];
    return { id, publicKey: new Uint8Array(32).fill(index + 1), addresses };
  });

  const refusal = async (text: string): Promise<string[]> => {
    const file = join(temporaryFolder(), 'roster.json');
    writeFileSync(file, text);
    const read = await readRoster(file, nodes);
    return read.kind === 'read'
      ? []
      : read.problems.map((problem) => problemText({ ...problem, at: { file: 'roster.json' } }));
  };

  it('comes back as it was written', async () => {
    const file = join(temporaryFolder(), 'roster.json');
    writeFileSync(file, rosterText(peers));
    expect(await readRoster(file, nodes)).toEqual({ kind: 'read', peers });
  });

  it('has every node of the scenario once, with a key of its own, and nobody else', async () => {
    const [first, second, ...others] = peers;
    expect(await refusal(rosterText([first!, first!, second!, ...others]))).toEqual([
      'roster.json: nodes.1: bootstrap-00 is listed twice',
    ]);
    expect(await refusal(rosterText([first!, { ...second!, publicKey: first!.publicKey }, ...others]))).toEqual([
      'roster.json: nodes.1: worker-00 has the public key of bootstrap-00: every node has a key of its own',
    ]);
    expect(await refusal(rosterText([second!, { ...first!, id: 'client-00' }, ...others]))).toEqual([
      'roster.json: nodes: lacks bootstrap-00 of the scenario',
      'roster.json: nodes: has client-00, which the scenario does not have',
    ]);
  });

  it('says what is wrong with its words', async () => {
    expect(await refusal('{ "nodes": [')).toEqual([expect.stringContaining('roster.json: is no JSON: ')]);
    const text = rosterText(peers).replace('"publicKey"', '"publickey"').replace('/dns4/worker-00', 'worker-00');
    expect(await refusal(text)).toEqual([
      'roster.json: nodes.0.publickey: unknown key "publickey"; did you mean "publicKey"?',
      'roster.json: nodes.0.publicKey: is missing',
      expect.stringContaining('roster.json: nodes.1.addresses.0: expected an address over TCP'),
    ]);
  });
});
