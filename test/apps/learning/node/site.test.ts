/** What a deployed node checks before it reads its site, and what it hands to the site's definition. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { addErased } from '../../../../src/apps/learning/node/erased-persons.ts';
import { openSalt, whyNotGuarded } from '../../../../src/apps/learning/node/own-site.ts';
import { withSite } from '../../../../src/apps/learning/node/site.ts';
import { ownerMustAct } from '../../../../src/ml/data/sites/site-persons.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const id = 'worker-00';
/** A site whose trainer reads the data. Its options show what it was told of its owner. */
const definition = { admit: (_, owner) => ({ options: { owner }, notes: [] }), refusing: (refused) => ({ refused }) };

function makeNode(policy: string | undefined) {
  const parent = temporaryFolder();
  const [data, site] = ['data', 'site'].map((name) => join(parent, name));
  for (const folder of [data, site]) mkdirSync(folder);
  writeFileSync(join(site, 'rows.csv'), 'who,age\np1,30\np2,40\n');
  if (policy !== undefined) writeFileSync(join(site, 'policy.yaml'), policy);
  function start(ofSection: object | null = definition, settings = {}, section = undefined) {
    const sections = { training: {} };
    const registry = {
      sections: new Map([['training', { siteOf: () => ofSection ?? undefined }]]),
      roles: new Map([['worker', { section }]]),
    };
    return withSite(
      { scenario: { sections }, registry, hasSubmittedCode: true },
      { id, data, site, ...settings },
      { sections },
      undefined,
      3,
    );
  }
  return { data, site, start };
}
const optionsOf = ({ sections }) => sections.training.ofNodes[id];

it("a site is admitted under its owner's policy and settings", async () => {
  const strict = await makeNode('approval: required\npersonsMin: 9').start(definition, {
    masks: 'required',
    trainer: ['a.py'],
  });
  const owner = { written: { personsMin: 9 }, requiresMasks: true, installed: ['a.py'], hasSubmittedCode: true };
  expect(optionsOf(strict)).toMatchObject({ owner });
  expect(strict).toMatchObject({ needsApproval: true, source: { training: 3 } });
  const usual = await makeNode(undefined).start();
  expect([usual.needsApproval, optionsOf(usual).owner.requiresMasks]).toEqual([false, false]);
});

it('a refused site gets no data, tells others only the reason, and still waits for its approval', async () => {
  const refused = await makeNode('approval: required').start({
    ...definition,
    admit: () => ({ refused: 'no', notes: ['secret'] }),
  });
  expect(refused).toMatchObject({ refused: 'no', needsApproval: true });
  expect(optionsOf(refused)).toEqual({ refused: 'no' });
});

it('a site does not start without its data, with a faulty policy, or with a damaged list of erased persons', async () => {
  const node = makeNode(undefined);
  expect((await node.start(definition, { site: join(node.site, 'gone') })).message).toContain('has no data');
  expect((await node.start({ ...definition, data: {} }, { site: undefined })).message).toContain('has no data');
  expect((await makeNode('personsMin: few').start()).message).toContain('policy');
  writeFileSync(join(node.data, 'erased-persons.json'), '{');
  expect((await node.start()).message).toContain('cannot read a file');
});

it.each([
  ['person: who', 'p3', undefined],
  ['person: who', 'P-02', ownerMustAct],
  ['person: off', 'p3', ownerMustAct],
  ['person: other', 'p3', ownerMustAct],
])(
  'if its trainer reads the data under the policy "%s" and %s is erased, the refusal is: %s',
  async (policy, erased, reason) => {
    const node = makeNode(policy);
    addErased(node.data, erased);
    expect((await node.start()).refused).toBe(reason);
    expect((await node.start(definition, { site: undefined })).refused).toBe(ownerMustAct);
  },
);

it('a restored site is refused until its owner has repeated the erasures', async () => {
  const node = makeNode(undefined);
  writeFileSync(join(node.data, 'restored-from.txt'), '2030-01-01');
  expect((await node.start()).refused).toBe(ownerMustAct);
});

it('a policy at a node that is no site must bind it, or only approve code', async () => {
  expect((await makeNode('personsMin: 9').start(null)).message).toContain('needs dataset: sites');
  expect((await makeNode('submittedCode: ask\npersonsMin: 9').start(null)).message).toContain('needs dataset: sites');
  expect(await makeNode('submittedCode: ask').start(null)).toEqual({ sections: { training: {} }, notes: [] });
  const follow = (read) => makeNode('personsMin: 9').start(null, {}, { key: 'training', followPolicy: read });
  expect(optionsOf(await follow((policy) => ({ options: policy, notes: [] })))).toMatchObject({ personsMin: 9 });
  expect((await follow(() => ({ refused: 'no' }))).message).toContain('is refused: no');
});

it("a site runs a user's role only from a file, and without an adversary around it", () => {
  const why = (roles, wrapped) =>
    whyNotGuarded(
      { scenario: { roles, wrap: [{ nodes: [wrapped] }] }, registry: { own: new Set(['clinic']) } },
      'clinic-00',
    );
  expect(why({ clinic: 'clinic.ts' }, 'clinic-01')).toBeUndefined();
  expect(why({ clinic: 'clinic.ts' }, 'clinic-00')).toContain('adversary');
  expect(why({}, 'clinic-01')).toContain('has no file');
});

it('each node has a salt of its own, which is kept once the node has a key', () => {
  const folder = temporaryFolder();
  const saltOf = () => Buffer.from(openSalt(folder)).toString('hex');
  expect(saltOf()).not.toBe(saltOf());
  writeFileSync(join(folder, 'identity.pem'), '');
  expect(saltOf()).toBe(saltOf());
});
