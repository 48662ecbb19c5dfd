/** From the starter of Fastify to a double charge and its mend. test/programs/services has the longer hunts. */
import { expect, test } from 'vitest';
import { addPayments, installStarter, mendPayments } from '../../support/programs/payments-guide.ts';
import { prepareUsers } from './user.ts';

const newUser = prepareUsers();

test('a hunt finds a double charge, and the same faults do no harm with an idempotency key', async () => {
  const user = newUser();
  installStarter(user, 'fastify');
  addPayments(user.folder);
  const found = await user.run('hunt --first --jobs 1', 20);
  expect(found).toMatch(/is duplicated: .* was retried/u);

  mendPayments(user.folder);
  const { stdout, stderr } = await user.start(/(?<=orrery )run .*/u.exec(found)![0].replaceAll("'", '')).ended;
  expect(stdout).toContain('verdict=pass');
  expect(stdout + stderr).toMatch(/\(\d+ retried\)/u);
});
