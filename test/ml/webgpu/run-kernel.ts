/**
 * Runs the body of a WebGPU kernel without a device, by translating the part of WGSL that the kernels use into
 * JavaScript. An unsigned integer is a `bigint`, and a float is a `number`.
 */
const operators = ['||', '&&', '^', '== < > >=', '>>', '+ -', '* / %'].map((level) => level.split(' '));
const tokenPattern = /bitcast<f32>|0x[\da-f]+u|\d+(?:\.\d+)?(?:e-?\d+)?u?|[\w.]+|\+\+|>>|&&|\|\||[-+*/^=>]=|\S/gu;

const wrap = (value) => (typeof value === 'bigint' ? BigInt.asUintN(32, value) : value);
const power = (x) => Math.exp(Math.min(30, Math.max(-30, x)));
const builtIns = {
  ...Object.fromEntries(['abs', 'exp', 'log', 'max', 'sign', 'sqrt'].map((name) => [name, Math[name]])),
  power,
  logistic: (x) => 1 / (1 + power(-x)),
  clamp: (x, low, high) => Math.min(high, Math.max(low, x)),
  select: (no, yes, condition) => (condition ? yes : no),
  f32: Number,
  u32: BigInt,
  bitcast: (word) => new Float32Array(Uint32Array.of(Number(word)).buffer)[0],
};
const calculations = Object.fromEntries(
  operators.flat().map((sign) => [sign, new Function('a', 'b', `return a ${sign} b`)]),
);
const calculate = (sign, a, b) =>
  typeof a === typeof b ? wrap(calculations[sign](a, b)) : calculations[sign](Number(a), Number(b));

function translate(body) {
  const tokens = body.match(tokenPattern);
  let at = 0;
  const takeIf = (token) => tokens[at] === token && ++at > 0;

  function readOperand() {
    const token = tokens[at++];
    if (token === '-') return `-(${readOperand()})`;
    if (token === '(') return readList();
    if (/^(?:0x\w+|\d+u?)$/u.test(token)) return `${token.replace('u', '')}n`;
    if (takeIf('(')) return `builtIns.${token.replace('<f32>', '')}${readList()}`;
    return takeIf('[') ? `${token}[Number${readList()}]` : token;
  }

  /** Reads expressions up to the closing bracket. */
  function readList() {
    const items = [readExpression()];
    while (tokens[at++] === ',') items.push(readExpression());
    return `(${items.join()})`;
  }

  function readExpression(level = 0) {
    if (level === operators.length) return readOperand();
    let left = readExpression(level + 1);
    while (operators[level].includes(tokens[at])) {
      left = `calculate('${tokens[at++]}', ${left}, ${readExpression(level + 1)})`;
    }
    return left;
  }

  function readPart() {
    if (takeIf('var') || takeIf('let')) return 'let';
    if (takeIf('for')) return `for ${tokens[at++]}`;
    if (/^(?:[{};)]|\+\+|if|else|return|continue)$/u.test(tokens[at])) return tokens[at++];
    const left = readExpression();
    if (!/^[-+*/^]?=$/u.test(tokens[at])) return left;
    const sign = tokens[at++].slice(0, -1);
    return `${left} = ${sign === '' ? readExpression() : `calculate('${sign}', ${left}, ${readExpression()})`}`;
  }

  const parts = [];
  while (at < tokens.length) parts.push(readPart());
  return parts.join(' ');
}

/** Gives a function that runs all invocations of a kernel on the buffers and the record `now`, by their names. */
export function compileKernel({ count, perSample, body }) {
  const names = '{ weights, gradients, moments, terms, batch, losses, now }';
  const invoke = new Function('builtIns', 'calculate', names, 'sample', 'at', `{ ${translate(body)} }`);
  return (buffers) => {
    for (let sample = 0n; sample < (perSample ? buffers.now.samples : 1n); sample += 1n) {
      for (let at = 0n; at < count; at += 1n) invoke(builtIns, calculate, buffers, sample, at);
    }
  };
}
