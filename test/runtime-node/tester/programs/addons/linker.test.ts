import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BadElf, readElf, type Elf } from '../../../../../runtime-node/tester/programs/addons/linker/elf.js';
import { isHarmless } from '../../../../../runtime-node/tester/programs/addons/linker/harmless.js';
import {
  decodeX64,
  forbiddenInstructions,
} from '../../../../../runtime-node/tester/programs/addons/linker/instructions.js';
import { ROOT } from '../support.js';

/** The addon of the store's database, which is installed for every system. */
function levelFor(architecture: string): Buffer {
  const folder = join(ROOT, `node_modules/classic-level/prebuilds/linux-${architecture}`);
  return readFileSync(join(folder, readdirSync(folder).find((name) => !name.includes('musl')) ?? ''));
}

describe('the reader of shared objects', () => {
  it.each(['x64', 'arm64'])('finds the libraries, imports and exports of an addon for %s', (architecture) => {
    const elf = readElf(levelFor(architecture));

    expect(elf.architecture).toBe(architecture);
    expect(elf.needed).toContain('libc.so.6');
    expect(elf.symbols.find(({ name }) => name === 'opendir')).toMatchObject({
      isDefined: false,
      version: expect.stringMatching(/^GLIBC_/),
    });
    expect(elf.symbols.some(({ isDefined, kind }) => isDefined && kind === 'function')).toBe(true);
    expect(forbiddenInstructions(elf)).toEqual([]);
  });

  it('reads or refuses a file that is cut off or damaged', () => {
    const whole = levelFor('x64');
    const place = fc.oneof(fc.nat(700), fc.nat(whole.length - 1));
    let refused = 0;

    fc.assert(
      fc.property(
        fc.array(fc.tuple(place, fc.nat(255)), { maxLength: 30 }),
        fc.option(place, { freq: 2 }),
        (changes, length) => {
          const bytes = Buffer.from(whole);
          for (const [at, value] of changes) bytes[at] = value;
          try {
            forbiddenInstructions(readElf(bytes.subarray(0, length ?? undefined)));
          } catch (error) {
            expect(error).toBeInstanceOf(BadElf);
            refused += 1;
          }
        },
      ),
    );

    expect(refused).toBeGreaterThan(0);
  });
});

describe('the search for instructions', () => {
  const found = (architecture: string, hex: string): unknown[] =>
    forbiddenInstructions({
      architecture,
      code: [{ address: 0, bytes: Buffer.from(hex, 'hex') }],
    } as unknown as Elf).map(({ name, address }) => [name, address]);

  it('tells an instruction of x86-64 from the same bytes in an operand', () => {
    expect(found('x64', 'b80f050f31' + '0f05' + '480fc7f0' + '0fc70f' + '0f01f9')).toEqual([
      ['syscall', 5],
      ['rdrand', 8],
      ['rdtscp', 14],
    ]);
  });

  it('knows the system calls and the clock of arm64', () => {
    expect(found('arm64', '1f2003d5' + '010000d4' + '43e03bd5' + '40d03bd5')).toEqual([
      ['svc', 4],
      ['mrs cntvct_el0', 8],
    ]);
  });

  it.each([
    ['movabs $1, %rax', '48b80100000000000000'],
    ['movw $1, 8(%rsp)', '66c74424080100'],
    ['lea 0(%rip), %rdi', '488d3d00000000'],
    ['mov 0(,%rax,8), %rax', '488b04c500000000'],
    ['testb $1, (%rdi)', 'f60701'],
    ['negl (%rdi)', 'f71f'],
    ['jne', '0f8500010000'],
    ['palignr $8, %xmm1, %xmm0', '660f3a0fc108'],
    ['vzeroupper', 'c5f877'],
    ['vpermq $1, %ymm0, %ymm0', 'c4e3fd00c001'],
    ['vmovups 64(%rdi), %zmm0', '62f17c48104701'],
  ])('knows the length of %s', (_, hex) => {
    expect(decodeX64(Buffer.from(`${hex}90909090`, 'hex'), 0).length).toBe(hex.length / 2);
  });
});

describe('the list of harmless functions', () => {
  it('has the variants of its functions', () => {
    const names = [
      '__memcpy_chk',
      '__isoc23_strtol',
      'strtod_l',
      'powf',
      'napi_get_value_int64',
      '_ZN2v86Number3NewEPNS_7IsolateEd',
    ];

    expect(names.filter((name) => !isHarmless(name))).toEqual([]);
  });

  it('has none that reaches outside, keeps state, or calls an addon later', () => {
    const names = `open64 __read_chk fopen printf __printf_chk system getaddrinfo time localtime rand getenv setlocale dlopen pthread_create
      pthread_attr_setaffinity_np uv_fs_open napi_create_async_work napi_add_finalizer napi_create_external_buffer napi_create_function
      _ZN2v88Function3NewENS_5LocalINS_7ContextEEEPFvRKNS_20FunctionCallbackInfoINS_5ValueEEEE _ZN2v87Isolate26PerformMicrotaskCheckpointEv`;

    expect(names.split(/\s+/).filter(isHarmless)).toEqual([]);
  });
});
