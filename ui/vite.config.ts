import react from '@vitejs/plugin-react'
import { defineConfig } from 'vitest/config'
import { licences } from './scripts/licences.mjs'

// VAULT_ADDR is the server that `npm run dev` passes the API's requests on to.
export default defineConfig({
  base: '/ui/',
  plugins: [react(), licences()],
  build: {
    outDir: 'dist/app', // dist/ itself holds what is committed: the page of a program built without the UI
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0, // the policy of the page allows no data: but for images
    modulePreload: { polyfill: false },
    chunkSizeWarningLimit: 600, // kB, before compression; the browser tests limit the size of each page
    rolldownOptions: {
      output: {
        // Each file is a request of its own: what the first page takes is one, and what several other pages share is another.
        codeSplitting: {
          groups: [
            { name: 'first', tags: ['$initial'] },
            { name: 'shared', test: /[\\/]src[\\/]/, minShareCount: 3 },
          ],
        },
      },
    },
  },
  // The timeout only catches a hang, so it allows for a busy machine.
  test: { testTimeout: 300_000 },
  server: { proxy: { '/v1': process.env.VAULT_ADDR ?? 'http://127.0.0.1:8200' } },
})
