/** Loads the WebAssembly modules that `npm run assembly` compiles from tools/assembly and stores as base64. */

const bytesOf = (base64: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));

/** Whether this engine has WebAssembly, with all instructions that a module uses. */
export function canRunWasm(base64: string): boolean {
  return typeof WebAssembly === 'object' && WebAssembly.validate(bytesOf(base64));
}

/** Compiles a module once for several calls of `loadWasm`. */
export function compileWasm(base64: string): WebAssembly.Module {
  return new WebAssembly.Module(bytesOf(base64));
}

/** Compiles a module for 256-bit vectors, or gives undefined where the engine cannot. */
type WideCompiler = (base64: string) => WebAssembly.Module | undefined;

let wideCompiler: WideCompiler | undefined;

/** Sets the compiler with which this thread's later calls of `compileWideWasm` begin. */
export function setWideCompiler(compiler: WideCompiler): void {
  wideCompiler = compiler;
}

/** Compiles with wide vectors where they are enabled. Only for modules that test/platform/wide-vectors compares. */
export function compileWideWasm(base64: string): WebAssembly.Module {
  return wideCompiler?.(base64) ?? compileWasm(base64);
}

/** The functions of a module, which work on `memory`. The caller declares their types, as tools/assembly has them. */
export function loadWasm<Functions>(code: string | WebAssembly.Module, memory: WebAssembly.Memory): Functions {
  const module = typeof code === 'string' ? compileWasm(code) : code;
  return new WebAssembly.Instance(module, { env: { memory } }).exports as Functions;
}
