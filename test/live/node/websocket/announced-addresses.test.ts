/** Which announced addresses are dialled. Resolver, sockets and proxy are stand-ins, so no packet leaves. */
import { isIP } from 'node:net';
import { expect, it, vi } from 'vitest';
import { addressRanges, rangeOf, type AddressRange } from '../../../../src/kernel/network/address-ranges.ts';
import { ProxyDialer } from '../../../../src/live/node/proxy/proxy-dialer.ts';
import { parseProxy } from '../../../../src/live/node/proxy/proxy.ts';
import { dial, urlOf, type DialParts, type Network } from '../../../../src/live/node/websocket/dial.ts';
import { defaultWebSocketLimits as limits } from '../../../../src/live/node/websocket/options.ts';
import { sharedAddress } from '../../../../src/protocols/peers/sessions/contacts.ts';

const hosts: Record<AddressRange, readonly string[]> = {
  loopback: [
    '127.0.0.1',
    '127.9.9.9',
    '0.0.0.0',
    '::1',
    '::',
    '::ffff:127.0.0.1',
    '0:0:0:0:0:ffff:7f00:1',
    '2002:7f00:1::',
  ],
  'link-local': ['169.254.1.1', 'fe80::1', 'febf::1', '::ffff:169.254.1.1', '64:ff9b::a9fe:101'],
  private: [
    '10.0.0.1',
    '172.16.0.1',
    '172.31.0.1',
    '192.168.0.1',
    '100.64.0.1',
    'fd00::1',
    'fec0::1',
    '::ffff:10.0.0.1',
  ],
  public: ['192.0.2.1', '172.15.0.1', '172.32.0.1', '100.128.0.1', '2001:db8::1', '::ffff:192.0.2.1'],
};

/** The addresses that a socket would get, or the reason of the refusal. */
function outcomeOf(link: string, parts: Partial<DialParts>, ...records: string[]): Promise<unknown> {
  return new Promise((settle) => {
    const network: Network = {
      resolve: async (host) => (isIP(host) ? [host] : records).map((address) => ({ address, family: isIP(address) })),
      connect: ({ host = '', lookup }) => {
        if (lookup === undefined) settle('unchecked');
        lookup?.(host, { all: true }, (_error, found) => settle(found));
        throw new Error('there is no network');
      },
    };
    const usual = { proxy: undefined, limits, cancelled: new AbortController().signal, opened: settle, failed: settle };
    dial(urlOf(link)!, { ...usual, ...parts }, network).catch(() => {});
  });
}

it.each(addressRanges)(
  'a contact met in the range %s reaches it and the public one, by address or name',
  async (metIn) => {
    for (const range of addressRanges) {
      const isAllowed = ['public', metIn].includes(range);
      for (const host of hosts[range]) {
        const address = isIP(host) === 6 ? `ws://[${host}]:1/ws` : `${host}:1`;
        const outcomes = [await outcomeOf(address, { metIn }), await outcomeOf('any.test:1', { metIn }, host)];
        expect(outcomes, host).toMatchObject(
          isAllowed ? [[{}], [{ address: host }]] : ['localAddress', 'localAddress'],
        );
        expect(sharedAddress({ address, metIn })).toBe(isAllowed ? address : null);
      }
    }
  },
);

it('knows other spellings', async () => {
  for (const link of ['0x7f.1:1', '2130706433:1', '0177.0.0.1:1', 'ws:127.1', 'ws://a.LOCALHOST.:1']) {
    expect([rangeOf(link), await outcomeOf(link, { metIn: 'private' }, '::1')]).toEqual(['loopback', 'localAddress']);
  }
  expect(['fe80::1%eth0', 'printer:1', 'ws://nas.local/ws'].map(rangeOf)).toEqual(['link-local', 'private', 'private']);
});

it("keeps the allowed addresses of a name, and does not check the owner's", async () => {
  expect(await outcomeOf('any.test:1', { metIn: 'public' }, '10.0.0.1', '192.0.2.1')).toMatchObject([
    { address: '192.0.2.1' },
  ]);
  expect(await outcomeOf('any.test:1', { metIn: 'public' })).toBe('unreachable');
  expect(await outcomeOf('10.0.0.1:1', {})).toBe('unchecked');
});

it('leaves names to a proxy, and gives it no local address', async () => {
  const proxy = new ProxyDialer(parseProxy('socks5h://proxy.invalid:1'), {
    timeoutMs: 1,
    count: () => {},
    log: () => {},
  });
  const connect = vi.spyOn(proxy, 'connect').mockRejectedValue(new Error('there is no proxy'));
  for (const link of ['localhost:1', '127.0.0.1:1', '10.0.0.1:1', 'any.test:1']) {
    await outcomeOf(link, { proxy, metIn: 'loopback' });
  }
  expect(connect.mock.calls.map(([{ host }]) => host)).toEqual(['any.test']);
});
