package cost

// Transaction estimates any transaction at Osaka's prices, given the gas that the execution of its code takes.
func Transaction(data []byte, blobs int, execution uint64) Estimate {
	return Model{}.Under(Osaka).Estimate(workOf(data, blobs, execution))
}
