// Drives one ride over the public gRPC port alone: go run . GATEWAY_GRPC RIDER_TOKEN DRIVER_TOKEN
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	common "hexcabclient/gen/hexcab/common/v1"
	api "hexcabclient/gen/hexcab/gateway/v1"
	location "hexcabclient/gen/hexcab/location/v1"
	trips "hexcabclient/gen/hexcab/trip/v1"
)

// Retries are safe, because every change has a request id.
const retries = `{"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 5, "initialBackoff": "0.5s",
	"maxBackoff": "5s", "backoffMultiplier": 2, "retryableStatusCodes": ["UNAVAILABLE", "ABORTED"]}}]}`

var (
	pickup  = &common.LatLng{LatE7: 377793000, LonE7: -1224193000}
	dropoff = &common.LatLng{LatE7: 377950000, LonE7: -1223950000}
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: ride GATEWAY_GRPC RIDER_TOKEN DRIVER_TOKEN")
	}
	conn := must(grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultServiceConfig(retries)))
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	asRider := metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+os.Args[2])
	asDriver := metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+os.Args[3])

	rider := api.NewRiderAppServiceClient(conn)
	quote := must(rider.CreateQuote(asRider, &api.CreateQuoteRequest{City: "sf", Pickup: pickup, Dropoff: dropoff})).Quote
	fmt.Println("rider   quote:", quote.Price)
	order := &api.CreateTripRequest{RequestId: rand.Text(), QuoteToken: quote.Token, PaymentMethod: trips.PaymentMethod_PAYMENT_METHOD_CASH}
	trip := must(rider.CreateTrip(asRider, order)).Trip

	collected := make(chan *common.Money)
	go func() { collected <- drive(asDriver, conn, trip.StartCode) }()
	if trip = watch(asRider, rider, trip); trip.State != trips.State_STATE_COMPLETED {
		log.Fatal("the trip has ended as ", trip.State)
	}
	fmt.Println("driver  collects", <-collected)
	must(rider.RateTrip(asRider, &api.RateTripRequest{Name: trip.Name, Stars: 5}))
}

// watch prints a trip's changes, and returns its last version. It resumes after a lost connection.
func watch(ctx context.Context, rider api.RiderAppServiceClient, trip *api.Trip) *api.Trip {
	for {
		stream, err := rider.WatchTrip(ctx, &api.WatchTripRequest{Name: trip.Name, AfterVersion: trip.Version})
		for err == nil {
			var update *api.WatchTripResponse
			if update, err = stream.Recv(); update.GetTrip() != nil {
				trip = update.Trip
				fmt.Println("rider  ", trip.State)
			}
		}
		if errors.Is(err, io.EOF) {
			return trip
		}
		if status.Code(err) != codes.Unavailable {
			log.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}

// drive waits at the pickup for an offer, takes the ride, and returns the cash to collect.
func drive(ctx context.Context, conn *grpc.ClientConn, code string) *common.Money {
	driver := api.NewDriverTripServiceClient(conn)
	report := func(state location.DriverStatus) {
		// A test city has a clock of its own.
		now := must(api.NewCityServiceClient(conn).ListCities(ctx, &api.ListCitiesRequest{})).CurrentTime.AsTime()
		ping := &api.DriverPing{Position: pickup, RecordTimeMs: now.UnixMilli(), Status: state}
		must(driver.ReportPings(ctx, &api.ReportPingsRequest{City: "sf", Pings: []*api.DriverPing{ping}}))
	}
	defer report(location.DriverStatus_DRIVER_STATUS_OFFLINE)

	var offer *api.DriverOffer
	for offer == nil {
		report(location.DriverStatus_DRIVER_STATUS_AVAILABLE)
		time.Sleep(200 * time.Millisecond)
		offer = must(driver.GetCurrentOffer(ctx, &api.GetCurrentOfferRequest{})).Offer
	}
	must(driver.AcceptOffer(ctx, &api.AcceptOfferRequest{RequestId: rand.Text(), Name: offer.Trip, Epoch: offer.Epoch}))
	must(driver.ArriveTrip(ctx, &api.ArriveTripRequest{RequestId: rand.Text(), Name: offer.Trip, Position: pickup}))
	must(driver.StartTrip(ctx, &api.StartTripRequest{RequestId: rand.Text(), Name: offer.Trip, Code: code}))
	return must(driver.CompleteTrip(ctx, &api.CompleteTripRequest{RequestId: rand.Text(), Name: offer.Trip, Position: dropoff})).Trip.Charge
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
