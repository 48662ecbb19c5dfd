/**
 * Functions that are compiled from text at run time.
 *
 * The engine specialises code by the objects that each line has met. A general encoder or validator meets all shapes,
 * so it looks up every field by name. A function that is generated for one shape reads them by offset. A run takes 0.81
 * to 0.84 of the time.
 *
 * Each caller has a general path with the same results, which it takes until a shape is frequent, and wherever code
 * cannot be generated. Only numbers and names that pass `isPlainIdentifier` may enter a source text; all other data are
 * passed as bindings.
 */

/** Uses of a shape after which compiling it is likely to pay. */
export const usesBeforeGeneration = 64;

/** Pages and web workers are left out, because a content security policy reports each attempt as a violation. */
let isAllowed = typeof location === 'undefined';
let generatedCount = 0;

/** Whether a key can follow a dot in source text, and is not one that plain objects inherit. */
export function isPlainIdentifier(key: string): boolean {
  return /^[A-Za-z_]\w{0,31}$/u.test(key) && !(key in Object.prototype);
}

/**
 * The function that `source` returns, which sees `bindings` as constants; undefined where the platform forbids
 * generated code.
 */
export function compileFunction<Made>(bindings: Readonly<Record<string, unknown>>, source: string): Made | undefined {
  if (!isAllowed) return undefined;
  generatedCount += 1;
  // The number keeps the engine from sharing one compilation between equal texts.
  const body = `'use strict'; const { ${Object.keys(bindings).join(', ')} } = bindings; /* ${generatedCount} */\n${source}`;
  try {
    return new Function('bindings', body)(bindings) as Made;
  } catch (error) {
    if (!(error instanceof EvalError)) throw error;
    isAllowed = false;
    return undefined;
  }
}
