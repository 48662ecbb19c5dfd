/** `orrery soak`. Whether a short soak is flat depends on the machine, so this one has a bug to find. */
import { expect, test } from 'vitest';
import { beginStop } from './stop.ts';

/** The node finishes by itself, which ends the soak long before its time. */
const countdown = `
import { Count, always, protocol, role } from 'orrery';

const ticking = protocol('ticking', { messages: {}, observations: { ticked: { left: Count } } });

const unread = always('no state is right', { roles: { all: 'countdown' }, states: () => false });

export const countdown = role('countdown', {
  protocol: ticking,
  concludes: true,
  properties: [always('a tick is left', { protocol: ticking, on: { ticked: ({ left }) => left > 0 } }), unread],
  state: { left: 2 },
  start: (node) => node.every('50ms', 'tick'),
  timers: {
    tick(node) {
      node.observe('ticked', { left: node.state.left });
      if (node.state.left === 0) node.finish();
      else node.set({ left: node.state.left - 1 });
    },
  },
});
`;

test('soak: the work of a live node is counted, and its broken property is found', async () => {
  const shell = beginStop();
  shell.write('package.json', '{ "type": "module" }');
  shell.write('countdown.ts', countdown);
  shell.write(
    'countdown.yaml',
    JSON.stringify({
      name: 'countdown',
      roles: { countdown: './countdown.ts' },
      nodes: { countdown: 1 },
      expect: [{ sometimes: 'ticked' }, { eventually: 'recovers' }],
      finally: { settle: '1s' },
    }),
  );
  const finding = { class: 'fail', message: expect.stringContaining('"a tick is left"') };
  const soak = shell.start('soak countdown.yaml --for 10m --fault-every off --seed 1 --out soak --json');
  expect((await soak.ended).exitCode).toBe(20);
  expect(JSON.parse(soak.said.stdout)).toMatchObject({
    verdict: 'fail',
    findings: expect.arrayContaining([expect.objectContaining(finding)]),
    networks: [{ nodes: 1, work: [{ kind: 'ticked', count: 3 }] }],
  });
  expect(shell.read('soak/report.html')).toContain('a tick is left');

  // What a soak cannot judge is left out, and the user is told.
  expect(soak.said.stderr).toMatch(/finally.*"no state is right" is not judged.*"recovers" is not judged/su);
  expect(JSON.stringify(JSON.parse(soak.said.stdout).findings)).not.toMatch(/no state is right|recovers/u);
  expect(shell.read('soak/networks/countdown/scenario.resolved.yaml')).not.toMatch(/finally|recovers/u);
});
