/** A WebGPU device as training uses it: compiled kernels, buffers, and errors as exceptions. */
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { DeviceFailure } from '../../../ml/backend.ts';
import { bufferNames, shaderOf, type Kernel } from '../../../ml/webgpu/kernel.ts';

/**
 * Waits for an answer of the device. It rejects with `DeviceFailure` where the device is lost, takes too long, or
 * rejects.
 */
export type AwaitDevice = <Answer>(answer: Promise<Answer>) => Promise<Answer>;

/** The values of GPUBufferUsage, GPUShaderStage and GPUMapMode, which Node does not have as globals. */
const mapRead = 0x1;
const copySource = 0x4;
const copyDestination = 0x8;
const storage = 0x80;
const computeStage = 0x4;

const pipelinesMax = 4_096;
const mebibytes = (bytes: number): string => `${groupDigits(Math.ceil(bytes / 1_048_576))} MiB`;

export class TrainingDevice {
  readonly gpu: GPUDevice;
  readonly wait: AwaitDevice;
  readonly bindings: GPUBindGroupLayout;
  readonly #layout: GPUPipelineLayout;
  readonly #pipelines = new Map<string, GPUComputePipeline>();

  constructor(gpu: GPUDevice, wait: AwaitDevice) {
    const buffers: GPUBufferBindingLayout[] = bufferNames.map(() => ({ type: 'storage' }));
    buffers.push({ type: 'read-only-storage', hasDynamicOffset: true });
    this.gpu = gpu;
    this.wait = wait;
    const entries = buffers.map((buffer, binding) => ({ binding, buffer, visibility: computeStage }));
    this.bindings = gpu.createBindGroupLayout({ entries });
    this.#layout = gpu.createPipelineLayout({ bindGroupLayouts: [this.bindings] });
  }

  /** Later rounds of a training find their kernels compiled. */
  async pipelineOf(kernel: Kernel): Promise<GPUComputePipeline> {
    const code = shaderOf(kernel);
    const known = this.#pipelines.get(code);
    if (known !== undefined) return known;
    const module = await this.checked(() => this.gpu.createShaderModule({ code }));
    const pipeline = await this.wait(
      this.gpu.createComputePipelineAsync({ layout: this.#layout, compute: { module } }),
    );
    if (this.#pipelines.size === pipelinesMax) this.#pipelines.clear();
    this.#pipelines.set(code, pipeline);
    return pipeline;
  }

  /** WebGPU reports errors later and skips the faulty commands, which would leave plausible but wrong weights. */
  async checked<Result>(give: () => Result): Promise<Result> {
    const filters = ['validation', 'internal', 'out-of-memory'] as const;
    for (const filter of filters) this.gpu.pushErrorScope(filter);
    let result: Result;
    let errors: readonly (GPUError | null)[];
    try {
      result = give();
    } finally {
      errors = await this.wait(Promise.all(filters.map(() => this.gpu.popErrorScope())));
    }
    const error = errors.find(Boolean);
    if (error) throw new DeviceFailure(`the device reported an error: ${error.message.split('\n')[0]}`);
    return result;
  }

  /** A buffer of zeros that kernels can use. */
  storage(name: string, bytes: number): GPUBuffer {
    const limit = Math.min(this.gpu.limits.maxStorageBufferBindingSize, this.gpu.limits.maxBufferSize);
    if (bytes <= limit) {
      return this.gpu.createBuffer({ size: Math.max(4, bytes), usage: storage | copySource | copyDestination });
    }
    throw new DeviceFailure(
      `the buffer "${name}" needs ${mebibytes(bytes)}, and the device allows ${mebibytes(limit)}: use a smaller batch or model`,
    );
  }

  /** The contents of a buffer after all commands so far. */
  async read(buffer: GPUBuffer): Promise<Float32Array> {
    const staging = await this.checked(() => {
      const into = this.gpu.createBuffer({ size: buffer.size, usage: mapRead | copyDestination });
      const encoder = this.gpu.createCommandEncoder();
      encoder.copyBufferToBuffer(buffer, 0, into, 0, buffer.size);
      this.gpu.queue.submit([encoder.finish()]);
      return into;
    });
    try {
      await this.wait(staging.mapAsync(mapRead));
      return new Float32Array(staging.getMappedRange().slice(0));
    } finally {
      staging.destroy();
    }
  }
}
