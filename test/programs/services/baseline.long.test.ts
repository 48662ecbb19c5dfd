/** What the hunt of a service takes from its run without faults. */
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { blog, blogHttp, blogScenario } from '../../support/programs/blog.ts';
import { folderWith } from '../../support/programs/programs.ts';

async function hunt(scenario: object, seeds = '1..2'): Promise<string> {
  const folder = folderWith({ 'blog.mjs': blog, 'blog.yaml': JSON.stringify(scenario) });
  const { stdout, stderr } = await orreryHere(['hunt', 'blog.yaml', '--seeds', seeds, '--jobs', '1'], { folder });
  return stderr + stdout;
}

test('operations that never work, or run out, are named first and raise no alarm', async () => {
  const operations = { ...blogHttp.operations, admin: 'POST /admin', typo: 'GET /psots', buy: 'POST /tickets' };
  const chaos = { until: '5s', atOnce: { api: 1 }, kinds: ['kill', 'pause', 'clock'] };
  const output = await hunt(
    blogScenario('expiring', { expect: undefined, chaos }, { ...blogHttp, operations }),
    '1..8',
  );
  expect(output).toMatch(/admin never works.*status 403: "only for admins".*typo never works.*status 404.*Hunting/su);
  expect(output).toMatch(/is usual, and no find, for buy.*in 8 runs: eventually recovers.*hunt=clean/su);
});

test('a list that worked, and gives 404 for good, is found although nothing expects a recovery', async () => {
  const output = await hunt(blogScenario('unmounted', { expect: [{ always: 'no program crashes' }] }));
  expect(output).toMatch(/does not serve list after the faults: it keeps giving status 404.*hunt=found/su);
});

test('a kill within a sign-up that locks its user out is found', async () => {
  expect(await hunt(blogScenario('half-user'), '3..3')).toMatch(
    /first with seed 3\).*a caller cannot log in.*hunt=found/su,
  );
});

test('a login that never works ends the hunt', async () => {
  const output = await hunt(blogScenario('token', {}, { ...blogHttp, signUp: undefined }));
  expect(output).toMatch(/even without faults: logIn failed: status 401.*runs=1 /su);
});

test('a hunt is not clean if a broken service left some of its runs unjudged', async () => {
  const chaos = { until: '3s', atOnce: { api: 1 }, kinds: ['pause', 'kill'], singles: true, midCall: {} };
  const output = await hunt(blogScenario('throttled', { chaos }));
  expect(output).toMatch(/in 1 run: eventually recovers.*broken service.*with seed 2.*status 429.*hunt=vacuous/su);
});
