/**
 * Two machines behind routers of their own, and one that both can reach: network namespaces of Linux, with nftables
 * translating addresses. What comes from outside and was not asked for is dropped, as home routers do.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { onTestFinished } from 'vitest';

/**
 * Where the machine that everybody reaches stands. Addresses that are set aside for examples count as private with
 * libp2p.
 */
export const publicHost = '198.41.0.1';

const ip = (...words: readonly string[]): void => void execFileSync('ip', words, { stdio: 'pipe' });

/** Whether this machine lets its user do that. */
export function canRoute(): boolean {
  return spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset'], { stdio: 'ignore' }).status === 0;
}

/** Names of the three namespaces, in which `ip netns exec NAME` runs a program. */
export interface Namespaces {
  readonly open: string;
  readonly hidden: readonly [string, string];
}

export function namespaces(): Namespaces {
  const made = (name: string): string => {
    const whole = `orrery-${process.pid}-${name}`;
    ip('netns', 'add', whole);
    onTestFinished(() => ip('netns', 'del', whole));
    ip('-n', whole, 'link', 'set', 'lo', 'up');
    return whole;
  };
  const open = made('open');
  ip('-n', open, 'link', 'add', 'street', 'type', 'bridge');
  ip('-n', open, 'addr', 'add', `${publicHost}/24`, 'dev', 'street');
  ip('-n', open, 'link', 'set', 'street', 'up');
  const hidden = [1, 2].map((number) => {
    const [router, host] = [made(`router${number}`), made(`host${number}`)];
    connect([open, `house${number}`], [router, 'outside'], `198.41.0.${10 * number}/24`);
    ip('-n', open, 'link', 'set', `house${number}`, 'master', 'street');
    connect([router, 'inside'], [host, 'wire'], `10.0.${number}.2/24`);
    ip('-n', router, 'addr', 'add', `10.0.${number}.1/24`, 'dev', 'inside');
    ip('-n', host, 'route', 'add', 'default', 'via', `10.0.${number}.1`);
    execFileSync('ip', ['netns', 'exec', router, 'sysctl', '-qw', 'net.ipv4.ip_forward=1']);
    execFileSync('ip', ['netns', 'exec', router, 'nft', '-f', '-'], { input: rules });
    return host;
  });
  return { open, hidden: hidden as [string, string] };
}

const rules = `table ip router {
  chain leaving { type nat hook postrouting priority 100; oifname "outside" masquerade; }
  chain to_itself { type filter hook input priority 0; iifname "outside" ct state new drop; }
  chain to_others { type filter hook forward priority 0; iifname "outside" ct state new drop; }
}`;

/** Lays a wire between two namespaces; the second end gets the address. */
function connect(
  [fromSpace, from]: readonly [string, string],
  [toSpace, to]: readonly [string, string],
  address: string,
): void {
  ip('-n', fromSpace, 'link', 'add', from, 'type', 'veth', 'peer', 'name', to, 'netns', toSpace);
  ip('-n', toSpace, 'addr', 'add', address, 'dev', to);
  ip('-n', fromSpace, 'link', 'set', from, 'up');
  ip('-n', toSpace, 'link', 'set', to, 'up');
}
