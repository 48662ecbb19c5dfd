// Lists and classes of addresses. Nothing is sent.
import net from 'node:net';

const list = new net.BlockList();
list.addAddress('192.0.2.1');
list.addRange('192.0.2.10', '192.0.2.20');
list.addSubnet('2001:db8::', 32, 'ipv6');
console.log(list.rules.constructor === Array, list.rules.toSorted());
console.log(['192.0.2.1', '192.0.2.2', '192.0.2.15', 'no'].map((address) => list.check(address)));
console.log(list.check('::ffff:192.0.2.1', 'ipv6'), list.check('2001:db8::7', 'ipv6'));
console.log(net.SocketAddress.parse('[2001:db8:0::1]:80'), new net.SocketAddress({ port: 1 }).toJSON());
try {
  list.addAddress('no');
} catch (error) {
  console.log(error instanceof Error, error.code);
}
console.log(['::1', '192.0.2.1', 'localhost'].map(net.isIP));
