export * from './gen/index.js'
export * from './verify/index.js'
